borealis_program(borealis-console SOURCES main.cc DEPS console config env)
