module shop

go 1.21

require config-center.example/go/v2 v2.1.0

replace config-center.example/go/v2 => ../../clients/go
