module shop

go 1.21

require config-center.example/go/v2 v2.0.0

replace config-center.example/go/v2 => ../../clients/go
