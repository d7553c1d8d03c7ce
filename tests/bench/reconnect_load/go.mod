module config-center/tests/bench/reconnect_load

go 1.27
