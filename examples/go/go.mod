module shop

go 1.21

require config-center.example/go v1.1.0

require github.com/go-viper/mapstructure/v2 v2.6.0 // indirect

replace config-center.example/go => ../../clients/go
