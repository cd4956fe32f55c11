"""Uses asyncpg, which reads every type in binary and introspects the ones it does not know."""

import asyncio
import datetime as dt
import uuid

import asyncpg


async def main():
    async with asyncpg.create_pool(min_size=1, max_size=3) as pool:
        await pool.execute("""
            CREATE TYPE state AS ENUM ('new', 'paid');
            CREATE DOMAIN amount AS int CHECK (VALUE >= 0);
            CREATE TYPE address AS (street text, number int);
            CREATE TABLE orders (id uuid PRIMARY KEY, states state[], total amount, ship address);
            ALTER TABLE orders ADD placed timestamptz DEFAULT now(), ADD extra jsonb""")
        key, when = uuid.uuid4(), dt.datetime(2024, 3, 1, 8, tzinfo=dt.UTC)
        values = (key, ["new", "paid"], 5, ("Main St", 7), when, '{"a": 1}')
        await pool.execute("INSERT INTO orders VALUES ($1, $2, $3, $4, $5, $6)", *values)
        row = await pool.fetchrow("SELECT * FROM orders WHERE id = ANY($1)", [key])
        assert (row["states"], row["ship"]["number"], row["placed"]) == (values[1], 7, when), row

        async with pool.acquire() as db, db.transaction(isolation="serializable"):
            records = [(uuid.uuid4(), n) for n in range(100)]
            await db.copy_records_to_table("orders", records=records, columns=["id", "total"])
            statement = await db.prepare("SELECT total FROM orders WHERE total >= $1 ORDER BY 1")
            assert [p.name for p in statement.get_parameters()] == ["int4"]
            assert [r[0] async for r in statement.cursor(97, prefetch=2)] == [97, 98, 99]

        await pool.executemany("DELETE FROM orders WHERE total = $1", [(1,), (2,)])
        counts = [pool.fetchval("SELECT count(*) FROM orders") for _ in range(6)]
        assert await asyncio.gather(*counts) == [99] * 6
        try:
            await pool.execute("UPDATE orders SET total = -1")
            raise AssertionError("the domain's check was not applied")
        except asyncpg.CheckViolationError as error:
            assert error.constraint_name == "amount_check"


asyncio.run(main())
