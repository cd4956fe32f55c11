borealis_module(proto EXTERNAL protobuf PROTO admin.proto fault.proto)
