"""Skewed and correlated rows for app_schema.sql. They depend on the size alone."""

import datetime
import json
import pathlib
import random

from .database import Database

Record = dict[str, object]

SCHEMA = pathlib.Path(__file__).with_name("app_schema.sql")
COPY_ROWS = 50_000
TENANTS, TAGS = 50, 60
YEAR = datetime.datetime(2025, 1, 1, tzinfo=datetime.UTC)
KINDS = ("view", "click", "search", "login", "cart", "checkout", "refund", "error")


class Data:
    """At size 1 there are 20,000 users, 100,000 orders, and about 200,000 items and events each."""

    def __init__(self, size: float) -> None:
        self.random = random.Random(1)
        self.tables: dict[str, list[Record]] = {}
        for table, count, make in (
            ("tenants", TENANTS, self.tenant),
            ("tags", TAGS, self.tag),
            ("users", int(20_000 * size), self.user),
            ("products", int(5_000 * size), self.product),
            ("orders", int(100_000 * size), self.order),
            ("events", int(200_000 * size), self.event),
        ):
            self.tables[table] = [make(n, n / count) for n in range(1, count + 1)]
        orders = self.tables["orders"]
        self.tables["items"] = [
            self.item(order, line) for order in orders for line in range(1, self.skewed(7, 3) + 1)
        ]
        self.tables["order_tags"] = [
            {"order_id": order["id"], "tag_id": tag}
            for order in orders
            for tag in sorted({self.skewed(TAGS, 3) for _ in range(self.skewed(4, 3) - 1)})
        ]

    def skewed(self, count: int, power: float) -> int:
        """Returns a number from 1 to `count`. A higher power favours the low ones more."""
        return 1 + int(count * self.random.random() ** power)

    def popular(self, table: str, power: float) -> Record:
        """Returns a row. The frequent ones are spread over the table's key range."""
        rows = self.tables[table]
        return rows[self.skewed(len(rows), power) * 7919 % len(rows)]

    def sometimes(self, share: float, value: object) -> object:
        return value if self.random.random() < share else None

    def moment(self, progress: float) -> datetime.datetime:
        """Returns a time that grows with the row's id, with some disorder and some ties."""
        return YEAR + datetime.timedelta(minutes=int(progress * 525_000) + self.skewed(200, 2))

    def tenant(self, n: int, _: float) -> Record:
        plan = "enterprise" if n <= 3 else "team" if n <= 15 else "free"
        region = self.sometimes(0.9, f"region{n % 4}")
        return {"id": n, "name": f"tenant{n}", "plan": plan, "region": region}

    def tag(self, n: int, _: float) -> Record:
        return {"id": n, "name": f"tag{n}", "parent_id": n // 6 or None}

    def user(self, n: int, progress: float) -> Record:
        tenant = self.skewed(TENANTS - 2, 4)
        country = tenant % 20 if self.random.random() < 0.8 else self.skewed(20, 2)
        profile = {"theme": f"theme{self.skewed(30, 5)}", "level": self.skewed(10, 2)}
        return {
            "id": n,
            "tenant_id": tenant,
            "email": f"User{n}@tenant{tenant}.example",
            "country": f"country{country}",
            "city": self.sometimes(0.95, f"city{country}_{self.skewed(25, 2)}"),
            "age": self.sometimes(0.8, 17 + self.skewed(70, 2)),
            "active": self.random.random() < 0.5 + progress / 2,
            "referrer_id": self.sometimes(0.2, self.skewed(n, 2)),
            "created_at": self.moment(progress),
            "profile": self.sometimes(0.9, profile),
        }

    def product(self, n: int, _: float) -> Record:
        category = self.skewed(25, 2)
        return {
            "id": n,
            "tenant_id": self.skewed(TENANTS, 3),
            "category": f"category{category}",
            "name": f"product{n}",
            "price": category * self.skewed(2000, 2) / 100,
        }

    def order(self, n: int, progress: float) -> Record:
        user, created = self.popular("users", 2.5), self.moment(progress)
        status = self.random.choices(("done", "cancelled", "refunded"), (94, 5, 1))[0]
        if progress > 0.98 and self.random.random() < 0.5:
            status = "open"
        shipped = created.date() + datetime.timedelta(days=self.skewed(10, 2))
        return {
            "id": n,
            "tenant_id": user["tenant_id"],
            "user_id": user["id"],
            "status": status,
            "total": self.skewed(200_000, 4) / 100,
            "coupon": self.sometimes(0.05, f"coupon{self.skewed(200, 3)}"),
            "created_at": created,
            "shipped_on": shipped if status in ("done", "refunded") else None,
        }

    def item(self, order: Record, line: int) -> Record:
        product = self.popular("products", 3)
        return {
            "order_id": order["id"],
            "line": line,
            "product_id": product["id"],
            "quantity": self.skewed(20, 5),
            "price": product["price"],
        }

    def event(self, n: int, progress: float) -> Record:
        user, kind = self.popular("users", 2), self.skewed(len(KINDS), 4) - 1
        order = 1 + int(progress * (len(self.tables["orders"]) - 1))
        return {
            "id": n,
            "tenant_id": user["tenant_id"],
            "user_id": self.sometimes(0.9, user["id"]),
            "order_id": order if kind >= KINDS.index("cart") else None,
            "kind": KINDS[kind],
            "at": self.moment(progress),
            "payload": {"page": f"page{self.skewed(500, 3)}", "ms": self.skewed(900, 3)},
        }

    def load(self, db: Database) -> None:
        """Creates and fills the tables in an empty database, and gathers statistics."""
        db.execute(SCHEMA.read_text())
        for table, rows in self.tables.items():
            for start in range(0, len(rows), COPY_ROWS):
                lines = (map(copy_text, row.values()) for row in rows[start : start + COPY_ROWS])
                text = "".join("\t".join(line) + "\n" for line in lines)
                db.execute(f"COPY {table} ({', '.join(rows[0])}) FROM STDIN", text.encode())
        db.execute("VACUUM ANALYZE")


def copy_text(value: object) -> str:
    if value is None:
        return r"\N"
    return json.dumps(value) if isinstance(value, dict) else str(value)
