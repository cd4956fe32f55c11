"""cms.py migrate|publish|search|administer NUMBER: a Wagtail site. libpq's variables name the
database."""

import os
import sys

import django
from django.conf import settings
from django.core.management import call_command
from django.test import Client

WAGTAIL = "contrib.forms contrib.redirects contrib.search_promotions embeds sites users snippets"
WAGTAIL += " documents images search admin"
DJANGO = "auth contenttypes sessions messages staticfiles postgres"
settings.configure(
    SECRET_KEY="test",
    ALLOWED_HOSTS=["*"],
    ROOT_URLCONF="articles.urls",
    STATIC_URL="/static/",
    USE_TZ=True,
    WAGTAIL_SITE_NAME="Test",
    WAGTAILADMIN_BASE_URL="http://localhost",
    WAGTAIL_ENABLE_UPDATE_CHECK=False,
    DEFAULT_AUTO_FIELD="django.db.models.BigAutoField",
    DATABASES={
        "default": {"ENGINE": "django.db.backends.postgresql", "NAME": os.environ["PGDATABASE"]}
    },
    INSTALLED_APPS=[
        "articles",
        *(f"wagtail.{name}" for name in WAGTAIL.split()),
        *("wagtail", "modelcluster", "taggit"),
        *(f"django.contrib.{name}" for name in DJANGO.split()),
    ],
    MIDDLEWARE=[
        "django.contrib.sessions.middleware.SessionMiddleware",
        "django.contrib.auth.middleware.AuthenticationMiddleware",
        "django.contrib.messages.middleware.MessageMiddleware",
        "wagtail.contrib.redirects.middleware.RedirectMiddleware",
    ],
    TEMPLATES=[
        {
            "BACKEND": "django.template.backends.django.DjangoTemplates",
            "APP_DIRS": True,
            "OPTIONS": {
                "context_processors": [
                    "django.template.context_processors.request",
                    "django.contrib.auth.context_processors.auth",
                    "django.contrib.messages.context_processors.messages",
                ]
            },
        }
    ],
    WAGTAILSEARCH_BACKENDS={
        "default": {"BACKEND": "wagtail.search.backends.database", "SEARCH_CONFIG": "english"}
    },
)
django.setup()

from articles.models import Article  # noqa: E402
from django.contrib.auth.models import User  # noqa: E402
from wagtail.models import Page, Site  # noqa: E402
from wagtail.search.query import Phrase, PlainText  # noqa: E402

NUMBER = int(sys.argv[2])
TOPICS = ["glacier", "volcano", "desert"]
ADMIN_PAGES = """/ /pages/ /pages/search/?q=glacier /reports/site-history/ /reports/aging-pages/
/reports/page-types-usage/ /reports/locked/ /reports/workflow/ /images/ /documents/ /users/
/groups/ /redirects/ /searchpicks/ /workflows/list/""".split()


def migrate():
    call_command("migrate", verbosity=0)
    User.objects.create_superuser("editor")
    for topic in TOPICS:
        Site.objects.get().root_page.add_child(instance=Article(title=f"The {topic}", slug=topic))


def publish():
    topic, editor = TOPICS[NUMBER], User.objects.get()
    section = Article.objects.get(slug=topic)
    for day in range(4):
        page = section.add_child(instance=Article(title=f"Diary {day}", live=False))
        page.body = f"We were climbing the {topic} in " + ("heavy rain" if day else "bright sun")
        revision = page.save_revision(user=editor, log_action=True)
        if day < 3:
            revision.publish(user=editor)
    assert b"bright sun" in Client().get(f"/{topic}/diary-0/").content
    assert Client().get(f"/{topic}/diary-3/").status_code == 404


def search():
    live = Article.objects.live()
    for _ in range(2):
        assert live.search("climbed").count() == 9
        assert len(live.search("volcanoes sun", operator="and")) == 1
        assert len(live.search(Phrase("heavy rain"))) == 6
        assert len(live.search(PlainText("rain") & ~PlainText("desert"))) == 4
        assert len(live.autocomplete("dia")) == 9
        ranked = list(live.search("glacier").annotate_score("score"))
        assert len(ranked) == 4 and ranked[0].slug == "glacier", ranked
        assert ranked[0].score > ranked[1].score
        call_command("update_index", verbosity=0)


def administer():
    client = Client()
    client.force_login(User.objects.get())
    page = Article.objects.get(url_path__endswith="/glacier/diary-0/")
    form = {"title": "Summit", "slug": "summit", "body": "A cairn", "action-publish": "publish"}
    assert client.post(f"/admin/pages/{page.pk}/edit/", form).status_code == 302
    assert b"A cairn" in client.get("/glacier/diary-0/", follow=True).content
    assert [found.pk for found in Page.objects.live().search("cairns")] == [page.pk]
    for path in [*ADMIN_PAGES, f"/pages/{page.pk}/edit/", f"/pages/{page.pk}/history/"]:
        assert client.get(f"/admin{path}").status_code == 200, path
    page.refresh_from_db()
    page.move(Page.objects.get(slug="desert"), "last-child")
    assert client.get("/desert/summit/").status_code == 200
    Page.objects.get(slug="volcano").delete()
    assert not Page.objects.search("volcano")
    assert not any(Page.find_problems())


{"migrate": migrate, "publish": publish, "search": search, "administer": administer}[sys.argv[1]]()
