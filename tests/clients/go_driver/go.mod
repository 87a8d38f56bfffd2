module driver

go 1.19

require grey.internal/grey v0.0.0

replace grey.internal/grey => ../../../sdk/clients/go
