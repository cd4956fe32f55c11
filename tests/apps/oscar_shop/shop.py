"""`shop.py open` migrates and fills the catalogue; `shop.py order N` is the Nth customer's visit."""

import os
import sys
from decimal import Decimal

import django

os.environ["DJANGO_SETTINGS_MODULE"] = "settings"
django.setup()

from django.contrib.auth.models import User
from django.core.management import call_command
from django.test import Client
from oscar.apps.address.models import Country
from oscar.apps.catalogue.categories import create_from_breadcrumbs
from oscar.apps.catalogue.models import Category, Product, ProductClass
from oscar.apps.offer.models import Benefit, Condition, ConditionalOffer, Range
from oscar.apps.order.models import Order
from oscar.apps.partner.models import Partner, StockRecord


def open_shop():
    call_command("migrate", verbosity=0)
    Country.objects.create(
        iso_3166_1_a2="GB", printable_name="United Kingdom", is_shipping_country=True
    )
    books, partner = ProductClass.objects.create(name="Book"), Partner.objects.create(name="Depot")
    books.attributes.create(name="Pages", code="pages", type="integer")
    for number, shelf in enumerate(["Books > Sea", "Books > Sea > Whales", "Books > Space"]):
        product = Product(title=f"Tale no. {number}", product_class=books, upc=str(number))
        product.attr.pages = 100 + number
        product.save()
        product.categories.add(create_from_breadcrumbs(shelf))
        stock = {"partner_sku": number, "price": Decimal("10.00"), "num_in_stock": 50}
        StockRecord.objects.create(product=product, partner=partner, **stock)
    sea = Range.objects.create(name="Sea", is_public=True)
    sea.included_categories.add(Category.objects.get(name="Sea"))
    ConditionalOffer.objects.create(
        name="Two for less",
        condition=Condition.objects.create(range=sea, type=Condition.COUNT, value=2),
        benefit=Benefit.objects.create(range=sea, type=Benefit.PERCENTAGE, value=10),
    )
    User.objects.create_superuser("keeper", "keeper@example.com")


def page(response):
    assert response.status_code == 200, response
    return response.content.decode()


def order(number):
    browser = Client()

    def post(path, **form):
        return page(browser.post(path, form, follow=True))

    password = "a-long-password"
    post("/accounts/register/", email=f"c{number}@example.com", password1=password, password2=password)
    assert "Whales" in page(browser.get("/catalogue/"))
    assert "Tale no. 1" in page(browser.get("/catalogue/ranges/sea/"))
    product = Product.objects.get(upc="1")
    assert "101" in page(browser.get(product.get_absolute_url()))
    post(f"/basket/add/{product.id}/", quantity=2)
    address = {"line1": "1 Quay", "line4": "Hull", "postcode": "HU1 1AA", "country": "GB"}
    post("/checkout/shipping-address/", first_name="Zoë", last_name="O'Neil", **address)
    assert "Tale no. 1" in post("/checkout/preview/", action="place_order")

    totals = Order.objects.values_list("total_incl_tax", flat=True)
    assert list(totals) == [Decimal("18.00")] * number, totals
    assert product.stockrecords.get().num_allocated == 2 * number
    browser.force_login(User.objects.get(username="keeper"))
    assert Order.objects.latest("id").number in page(browser.get("/dashboard/orders/"))
    assert "Tale no. 1" in page(browser.get("/dashboard/catalogue/", {"title": "TALE"}))
    page(browser.get("/dashboard/"))


if sys.argv[1] == "open":
    open_shop()
else:
    order(int(sys.argv[2]))
