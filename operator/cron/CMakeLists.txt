borealis_module(cron DEPS base)
