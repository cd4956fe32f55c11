-- Runs sysbench's oltp_read_write as one of several writers. Each group of statements goes to the
-- last table, which all writers share, with a given probability, and otherwise to a private table.
require("oltp_read_write")

sysbench.cmdline.options.private_table = {"Number of this writer's table", 1}
sysbench.cmdline.options.shared_percent = {"Share of statement groups on the last table", 10}

-- The stock script draws a table, and nothing else, by this function.
local draw = sysbench.rand.uniform
function sysbench.rand.uniform(_, last_table)
   local shared = draw(1, 100) <= sysbench.opt.shared_percent
   return shared and last_table or sysbench.opt.private_table
end
