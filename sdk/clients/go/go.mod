module grey.internal/grey

go 1.19
