module etcdj.dev/schemas

go 1.24
