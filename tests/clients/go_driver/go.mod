module driver

go 1.19

require grey v0.0.0

replace grey => ../../../sdk/clients/go
