module config-center/tests/bench/delay_line

go 1.27
