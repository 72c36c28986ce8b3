module dev.etcdj/launch

go 1.26.0
