"""Uses SQLAlchemy's ORM and reflection, and Alembic's migrations and schema comparison."""

import enum
import uuid

import sqlalchemy as sa
from alembic.autogenerate import compare_metadata
from alembic.migration import MigrationContext
from alembic.operations import Operations
from sqlalchemy import orm
from sqlalchemy.dialects import postgresql as pg


class Base(orm.DeclarativeBase):
    pass


class Genre(enum.Enum):
    novel = 1
    poem = 2


class Author(Base):
    __tablename__ = "author"
    id = sa.Column(sa.Integer, sa.Identity(), primary_key=True)
    name = sa.Column(sa.String(40), unique=True, nullable=False, comment="as printed")
    mentor_id = sa.Column(sa.ForeignKey("author.id"))
    books = orm.relationship("Book", passive_deletes=True)


class Book(Base):
    __tablename__ = "book"
    __table_args__ = (
        sa.CheckConstraint("price > 0", name="positive"),
        sa.Index("cheap", "price", postgresql_where=sa.text("price < 10")),
    )
    id = sa.Column(sa.Uuid, primary_key=True, default=uuid.uuid4)
    author_id = sa.Column(sa.ForeignKey("author.id", ondelete="CASCADE"))
    genre = sa.Column(sa.Enum(Genre), server_default="novel")
    price = sa.Column(sa.Numeric(8, 2))
    tags = sa.Column(pg.ARRAY(sa.Text))
    facts = sa.Column(pg.JSONB)


engine = sa.create_engine("postgresql+psycopg://")
Base.metadata.create_all(engine)
with engine.connect() as db:
    context = MigrationContext.configure(db, opts={"compare_server_default": True})
    assert compare_metadata(context, Base.metadata) == []

inspector = sa.inspect(engine)
assert sorted(inspector.get_table_names()) == ["author", "book"]
assert inspector.get_foreign_keys("book")[0]["options"] == {"ondelete": "CASCADE"}
assert inspector.get_check_constraints("book")[0]["sqltext"] == "price > 0::numeric"
assert inspector.get_enums()[0]["labels"] == ["novel", "poem"]
assert inspector.get_columns("author")[0]["identity"]["start"] == 1

with orm.Session(engine) as session:
    books = [Book(price=p, tags=["a", f"t{p}"], facts={"pages": p * 10}) for p in (5, 15, 25)]
    session.add_all([Author(name="Ada", books=books), Author(name="Bo", mentor_id=1)])
    session.commit()
    ids = sa.select(Book.id)
    assert session.scalar(ids.where(Book.facts["pages"].as_integer() == 150)) == books[1].id
    assert session.scalar(ids.where(Book.tags.contains(["t25"]))) == books[2].id
    running = sa.func.sum(Book.price).over(order_by=Book.price)
    assert session.scalars(sa.select(running).order_by(Book.price)).all() == [5, 20, 45]
    line = sa.select(Author.id).where(Author.name == "Ada").cte(recursive=True)
    line = line.union_all(sa.select(Author.id).where(Author.mentor_id == line.c.id))
    assert session.scalars(sa.select(line)).all() == [1, 2]
    upsert = pg.insert(Author).values(name="Bo")
    upsert = upsert.on_conflict_do_update(index_elements=["name"], set_={"mentor_id": None})
    assert session.scalar(upsert.returning(Author.id)) == 2
    session.execute(sa.delete(Author).where(Author.id == 1))
    assert session.scalar(sa.select(sa.func.count(Book.id))) == 0
    session.commit()

with engine.begin() as db:
    migrate = Operations(MigrationContext.configure(db))
    migrate.add_column("author", sa.Column("born", sa.Text, server_default="1900"))
    migrate.alter_column("author", "born", server_default=None)
    migrate.alter_column("author", "born", type_=sa.Integer, postgresql_using="born::int")
    migrate.alter_column("author", "name", new_column_name="full_name")
    migrate.drop_column("author", "mentor_id")
    reflected = sa.Table("author", sa.MetaData(), autoload_with=db)
    assert db.execute(reflected.select()).all() == [(2, "Bo", 1900)]
Base.metadata.drop_all(engine)
assert sa.inspect(engine).get_enums() == []
