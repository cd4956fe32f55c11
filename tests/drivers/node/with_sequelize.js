// Uses Sequelize: sync with alter, the query interface, associations and transactions.
const assert = require("node:assert/strict");
const { Sequelize, DataTypes, Op } = require("sequelize");

const { PGDATABASE, PGUSER, PGPASSWORD, PGHOST: host, PGPORT: port } = process.env;
const db = new Sequelize(PGDATABASE, PGUSER, PGPASSWORD, { host, port, dialect: "postgres", logging: false });
const User = db.define("user", {
  email: { type: DataTypes.STRING, unique: true, allowNull: false },
  settings: DataTypes.JSONB,
  roles: DataTypes.ARRAY(DataTypes.TEXT),
});
const Post = db.define(
  "post",
  { id: { type: DataTypes.UUID, primaryKey: true, defaultValue: DataTypes.UUIDV4 }, title: DataTypes.TEXT },
  { paranoid: true, indexes: [{ fields: ["title"] }] },
);
User.hasMany(Post, { onDelete: "CASCADE" });

async function main() {
  await db.sync();
  await db.sync({ alter: true });
  const schema = db.getQueryInterface();
  await schema.addColumn("posts", "views", { type: DataTypes.INTEGER, defaultValue: 0 });
  assert.equal((await schema.describeTable("posts")).views.defaultValue, "0");
  assert.ok((await schema.showIndex("posts")).some((index) => index.name === "posts_title"));
  assert.equal((await schema.getForeignKeyReferencesForTable("posts"))[0].referencedTableName, "users");

  const ann = { email: "a@example.com", settings: { theme: { dark: true } }, roles: ["admin"] };
  await db.transaction((transaction) =>
    User.create({ ...ann, posts: [{ title: "one" }, { title: "two" }] }, { include: Post, transaction }),
  );
  await assert.rejects(User.create(ann), { name: "SequelizeUniqueConstraintError" });
  await User.upsert({ ...ann, roles: ["admin", "editor"] });
  await Post.destroy({ where: { title: { [Op.iLike]: "T%" } } });
  const where = { "settings.theme.dark": true, roles: { [Op.contains]: ["editor"] } };
  const { count, rows } = await User.findAndCountAll({ where, include: Post, limit: 5, distinct: true });
  assert.deepEqual([count, rows[0].posts.map((post) => post.title)], [1, ["one"]]);
  await rows[0].destroy();
  assert.equal(await Post.count({ paranoid: false }), 0);
  await db.drop();
  await db.close();
}

main();
