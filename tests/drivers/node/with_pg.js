// Uses node-postgres: a pool, named statements, type parsing and error fields.
const assert = require("node:assert/strict");
const { Pool } = require("pg");

async function main() {
  const pool = new Pool();
  await pool.query(`
    CREATE TABLE event (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), at timestamptz, body json);
    ALTER TABLE event ADD tags text[] NOT NULL DEFAULT '{}', ALTER body TYPE jsonb`);
  const at = new Date("2024-06-01T10:00:00.123Z");
  const text = "INSERT INTO event (at, body, tags) VALUES ($1, $2, $3) RETURNING at, body, tags";
  for (const n of [1, 2]) {
    const { rows } = await pool.query({ name: "add", text, values: [at, { n }, ["a b", "c"]] });
    assert.deepEqual(rows, [{ at, body: { n }, tags: ["a b", "c"] }]);
  }
  const all = await pool.query("SELECT json_agg(e ORDER BY body) AS all FROM (SELECT body FROM event) e");
  assert.deepEqual(all.rows[0].all, [{ body: { n: 1 } }, { body: { n: 2 } }]);
  const columns = await pool.query(
    "SELECT data_type FROM information_schema.columns WHERE table_name = $1 ORDER BY ordinal_position",
    ["event"],
  );
  assert.deepEqual(columns.rows.map((r) => r.data_type), ["uuid", "timestamp with time zone", "jsonb", "ARRAY"]);
  await assert.rejects(pool.query("UPDATE event SET tags = NULL"), { code: "23502", column: "tags" });
  await assert.rejects(pool.query("SELECT nothing FROM event"), { code: "42703", position: "8" });
  await pool.end();
}

main();
