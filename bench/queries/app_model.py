"""What the query generator knows about the tables of app_schema.sql."""

import dataclasses


@dataclasses.dataclass(frozen=True)
class Table:
    """Each field but the name lists columns, separated by spaces."""

    name: str
    key: str
    categories: str  # Few distinct values: filtered by equality, and grouped.
    ranges: str  # Filtered by inequality, and sorted.
    numbers: str  # Summed.
    selective: str  # Equality leaves few rows.
    index_orders: tuple[str, ...] = ()  # As ORDER BY lists.

    @property
    def columns(self) -> list[str]:
        listed = f"{self.key} {self.categories} {self.ranges} {self.numbers} {self.selective}"
        return list(dict.fromkeys(listed.split()))


@dataclasses.dataclass(frozen=True)
class Link:
    """Joins `source.source_column` with `target.target_column`."""

    source: str
    source_column: str
    target: str
    target_column: str
    to_many: bool


TABLES = {
    table.name: table
    for table in (
        Table("tenants", "id", "plan region", "id name", "id", "id name"),
        Table(
            "users",
            "id",
            "tenant_id country city active",
            "id created_at age",
            "age",
            "id referrer_id",
            ("tenant_id, created_at DESC", "country, city", "referrer_id"),
        ),
        Table(
            "products",
            "id",
            "tenant_id category",
            "id price name",
            "price",
            "id name",
            ("tenant_id, category, price DESC", "name"),
        ),
        Table(
            "orders",
            "id",
            "tenant_id status coupon",
            "id created_at total shipped_on",
            "total",
            "id user_id",
            (
                "user_id, created_at DESC",
                "tenant_id, status, created_at",
                "created_at",
                "shipped_on DESC NULLS LAST",
            ),
        ),
        Table(
            "items",
            "order_id line",
            "line quantity",
            "order_id price quantity",
            "quantity price",
            "order_id product_id",
            ("product_id",),
        ),
        Table("tags", "id", "parent_id", "id name", "id", "id name"),
        Table(
            "order_tags",
            "order_id tag_id",
            "tag_id",
            "order_id",
            "tag_id",
            "order_id",
            ("tag_id, order_id",),
        ),
        Table(
            "events",
            "id",
            "tenant_id kind",
            "at id",
            "id",
            "id user_id order_id",
            ("at", "user_id, at", "tenant_id, kind"),
        ),
    )
}

# Each of these columns refers to the column `id` of another table.
REFERENCES = (
    ("users", "tenant_id", "tenants"),
    ("users", "referrer_id", "users"),
    ("products", "tenant_id", "tenants"),
    ("orders", "tenant_id", "tenants"),
    ("orders", "user_id", "users"),
    ("items", "order_id", "orders"),
    ("items", "product_id", "products"),
    ("tags", "parent_id", "tags"),
    ("order_tags", "order_id", "orders"),
    ("order_tags", "tag_id", "tags"),
    ("events", "tenant_id", "tenants"),
    ("events", "user_id", "users"),
    ("events", "order_id", "orders"),
)
LINKS = [Link(child, column, parent, "id", False) for child, column, parent in REFERENCES] + [
    Link(parent, "id", child, column, True) for child, column, parent in REFERENCES
]
