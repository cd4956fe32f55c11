"""Uses Django: the bundled migrations both ways, schema changes, inspectdb and the ORM."""

import datetime as dt
import io
import os

import django
from django.conf import settings
from django.core.management import call_command
from django.db import IntegrityError, connection, models, transaction
from django.db.models import functions

BUNDLED = ("contenttypes", "auth", "sessions", "sites", "flatpages", "redirects")
settings.configure(
    DATABASES={
        "default": {"ENGINE": "django.db.backends.postgresql", "NAME": os.environ["PGDATABASE"]}
    },
    INSTALLED_APPS=[f"django.contrib.{name}" for name in BUNDLED],
    TIME_ZONE="America/New_York",
)
django.setup()
call_command("migrate", verbosity=0)


class Shop(models.Model):
    name = models.CharField(max_length=30, db_index=True)
    address = models.GenericIPAddressField(null=True)

    class Meta:
        app_label = "sites"
        constraints = (models.UniqueConstraint(functions.Lower("name"), name="one_name"),)


class Sale(models.Model):
    shop = models.ForeignKey(Shop, models.CASCADE)
    at = models.DateTimeField()
    cents = models.PositiveIntegerField()
    data = models.JSONField(default=dict)

    class Meta:
        app_label = "sites"


with connection.schema_editor() as editor:
    editor.create_model(Shop)
    editor.create_model(Sale)

with transaction.atomic():  # The foreign key is checked at COMMIT.
    at = dt.datetime(2024, 3, 1, 2, tzinfo=dt.UTC)
    Sale.objects.bulk_create(Sale(shop_id=7, at=at, cents=n, data={"n": [n]}) for n in (1, 2, 3))
    Shop.objects.create(id=7, name="Zürich", address="10.0.0.1")
for bad in (Shop(name="ZÜRICH"), Sale(shop_id=8, at=at, cents=1)):
    try:
        bad.save()
        raise AssertionError(f"{bad} was accepted")
    except IntegrityError:
        pass

assert Shop.objects.get(name__iexact="ZÜRICH").address == "10.0.0.1"
assert Sale.objects.filter(at__month=2, shop__name__regex="^Z.r").count() == 3
assert Sale.objects.get(data__n__0=2).cents == Sale.objects.get(data__contains={"n": [2]}).cents
months = Sale.objects.values(month=functions.TruncMonth("at")).annotate(sum=models.Sum("cents"))
assert [(row["month"].month, row["sum"]) for row in months] == [(2, 6)]
ranked = Sale.objects.annotate(rank=models.Window(functions.Rank(), order_by="-cents"))
assert ranked.get(rank=1).cents == 3
assert [sale.cents for sale in Sale.objects.order_by("id").iterator(chunk_size=2)] == [1, 2, 3]
with transaction.atomic():
    assert Shop.objects.select_for_update().update_or_create(id=7, defaults={"name": "Bern"})

wider = models.BigIntegerField(null=True)
wider.set_attributes_from_name("amount")
with connection.schema_editor() as editor:
    editor.alter_field(Sale, Sale._meta.get_field("cents"), wider)
    editor.remove_field(Sale, Sale._meta.get_field("data"))
found = io.StringIO()
call_command("inspectdb", stdout=found)
for text in (
    "amount = models.BigIntegerField(blank=True, null=True)",
    "shop = models.ForeignKey('SitesShop', models.DO_NOTHING)",
    "unique_together = (('app_label', 'model'),)",
):
    assert text in found.getvalue(), found.getvalue()

call_command("flush", interactive=False, verbosity=0)
call_command("migrate", "contenttypes", "zero", verbosity=0)
assert "auth_user" not in connection.introspection.table_names()
