module config-center.example/go/v2

go 1.21
