module flexiconnect/tests/go

go 1.27
