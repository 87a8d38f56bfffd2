module grey

go 1.19
