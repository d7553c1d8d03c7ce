module loaders

go 1.27

require (
	config-center.example/go/v2 v2.1.0
	gopkg.in/yaml.v3 v3.0.1
)

replace config-center.example/go/v2 => ../../../../clients/go
