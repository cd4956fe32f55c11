// Lists each kind of object with postgres-meta, and changes a table through it.
const assert = require("node:assert");

async function main() {
  const library = `${process.env.NODE_PATH}/@supabase/postgres-meta/dist/lib/index.js`;
  const meta = new (await import(library)).PostgresMeta({});
  const answer = async (what, call) => {
    const { data, error } = await call;
    assert.equal(error, null, `${what}: ${error?.message}`);
    return data;
  };
  for (const [kind, objects] of Object.entries(meta)) {
    if (!objects.list) continue;
    const listed = await answer(kind, objects.list({}));
    assert.equal(listed.length > 0, kind !== "foreignTables", kind);
  }
  const keys = await answer("keys", meta.relationships.list());
  assert(keys.some((key) => key.relation === "title" && key.referenced_relation === "author"));
  const table = await answer("create", meta.tables.create({ name: "note" }));
  await answer("add", meta.columns.create({ table_id: table.id, name: "body", type: "text" }));
  await answer("drop", meta.tables.remove(table.id));
  await answer("version", meta.version.retrieve());
  await meta.end();
}

main();
