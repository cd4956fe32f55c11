// Uses TypeORM: schema synchronisation, which must then find nothing to change, and repositories.
const assert = require("node:assert/strict");
const { DataSource, EntitySchema, ILike } = require("typeorm");

const Album = new EntitySchema({
  name: "album",
  columns: {
    id: { type: "int", primary: true, generated: true },
    title: { type: "varchar", length: 50, unique: true, comment: "as on the cover" },
    format: { type: "enum", enum: ["cd", "vinyl"], default: "cd" },
    price: { type: "numeric", precision: 6, scale: 2, default: 0 },
    created: { type: "timestamptz", createDate: true },
  },
  checks: [{ expression: "price >= 0" }],
  relations: { tracks: { type: "one-to-many", target: "track", inverseSide: "album", cascade: true } },
});
const Track = new EntitySchema({
  name: "track",
  columns: {
    id: { type: "bigint", primary: true, generated: true },
    name: { type: "text" },
    credits: { type: "jsonb", default: {} },
    beats: { type: "int", array: true, nullable: true },
  },
  indices: [{ columns: ["name"], where: "beats IS NOT NULL" }],
  relations: { album: { type: "many-to-one", target: "album", onDelete: "CASCADE" } },
});

async function main() {
  const db = await new DataSource({ type: "postgres", entities: [Album, Track] }).initialize();
  await db.synchronize();
  assert.deepEqual((await db.driver.createSchemaBuilder().log()).upQueries, []);

  const albums = db.getRepository(Album);
  await albums.save({ title: "Blue", tracks: [{ name: "a", beats: [1, 2] }, { name: "b" }] });
  await albums.upsert({ title: "Blue", format: "vinyl" }, ["title"]);
  const [found, count] = await albums.findAndCount({ where: { title: ILike("bl%") }, relations: ["tracks"], take: 3 });
  assert.deepEqual([count, found[0].format, found[0].price, found[0].tracks.length], [1, "vinyl", "0.00", 2]);

  const runner = db.createQueryRunner();
  await runner.renameColumn("track", "name", "title");
  await runner.renameTable("track", "song");
  assert.equal((await runner.getTable("song")).foreignKeys[0].onDelete, "CASCADE");
  await runner.release();
  await albums.delete({ title: "Blue" });
  assert.deepEqual(await db.query("SELECT title FROM song"), []);
  await db.dropDatabase();
  await db.destroy();
}

main();
