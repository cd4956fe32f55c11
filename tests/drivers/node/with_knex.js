// Uses Knex: migrations up and down, column information and the query builder.
const assert = require("node:assert/strict");
const db = require("knex")({ client: "pg", connection: {} });

const migrations = {
  create: {
    up: (knex) =>
      knex.schema
        .createTable("team", (t) => {
          t.increments();
          t.string("name", 20).unique().comment("shown in lists");
          t.timestamps(true, true);
        })
        .createTable("player", (t) => {
          t.bigIncrements();
          t.integer("team_id").references("team.id").onDelete("SET NULL").index();
          t.enu("side", ["left", "right"], { useNative: true, enumName: "side" });
          t.string("score");
          t.jsonb("stats");
        }),
    down: (knex) => knex.schema.dropTable("player").dropTable("team").raw("DROP TYPE side"),
  },
  change: {
    up: (knex) => knex.schema.alterTable("player", (t) => t.integer("score").defaultTo(0).alter()),
    down: (knex) => knex.schema.alterTable("player", (t) => t.dropColumn("score")),
  },
};
const migrationSource = {
  getMigrations: async () => Object.keys(migrations),
  getMigrationName: (name) => name,
  getMigration: (name) => migrations[name],
};

async function main() {
  await db.migrate.latest({ migrationSource });
  assert.deepEqual(await db("player").columnInfo("score"), {
    type: "integer", maxLength: null, nullable: true, defaultValue: "0",
  });
  await db.transaction(async (trx) => {
    const [team] = await trx("team").insert({ name: "red" }).returning("id");
    await trx("player").insert([3, 9].map((score) => ({ team_id: team.id, score, side: "left", stats: { score } })));
  });
  await db("team").insert({ id: 1, name: "blue" }).onConflict("id").merge(["name"]);
  const sums = await db("team").join("player", "team.id", "team_id").groupBy("name").select("name").sum("score");
  assert.deepEqual(sums, [{ name: "blue", sum: "12" }]);
  assert.deepEqual(await db("player").whereJsonPath("stats", "$.score", ">", 5).pluck("score"), [9]);
  await db("team").whereILike("name", "BL%").del();
  assert.deepEqual(await db("player").pluck("team_id"), [null, null]);
  await db.migrate.rollback({ migrationSource }, true);
  assert.equal(await db.schema.hasTable("team"), false);
  await db.destroy();
}

main();
