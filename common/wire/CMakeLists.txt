borealis_module(wire DEPS base)
borealis_fuzzer(wire_messages_fuzz SOURCES messages_fuzz.cc DEPS wire)
borealis_fuzzer(wire_entry_fuzz SOURCES entry_fuzz.cc DEPS wire)
borealis_fuzzer(wire_history_fuzz SOURCES history_fuzz.cc DEPS wire)
