borealis_module(backup_jobs DEPS base env wire obs rpc archive apply mvcc replica
                PRIVATE_EXTERNAL xxhash)
