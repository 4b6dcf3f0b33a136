"""A Django project from its first migration to its admin: annotations, JSONField, GenericIPAddressField, and a second makemigrations that finds nothing.

usage: app_django.py PORT FOLDER
"""
import decimal
import io
import pathlib
import sys

import django
from django.conf import settings
from django.core.management import call_command

from check import check, done, equal, new_database

MODELS = """
from django.db import models

class Author(models.Model):
    name = models.CharField(unique=True)
    address = models.GenericIPAddressField(null=True, blank=True)
    profile = models.JSONField(default=dict, blank=True)

class Book(models.Model):
    author = models.ForeignKey(Author, models.CASCADE, related_name="books")
    title = models.CharField(max_length=80, db_index=True)
    price = models.DecimalField(max_digits=7, decimal_places=2, null=True)
    published = models.DateTimeField(auto_now_add=True)

    class Meta:
        constraints = [models.CheckConstraint(condition=models.Q(price__gte=0), name="price_not_negative")]
"""
ADMIN = """
from django.contrib import admin
from django.urls import path
from .models import Author, Book

admin.site.register(Author, search_fields=["name"], list_display=["name", "address"])
admin.site.register(Book, list_filter=["author", "published"], date_hierarchy="published", list_select_related=True)
urlpatterns = [path("admin/", admin.site.urls)]
"""


def configure(port, folder):
    (folder / "shelf").mkdir(parents=True)
    for name, text in {"__init__": "", "models": MODELS, "urls": ADMIN}.items():
        (folder / "shelf" / f"{name}.py").write_text(text)
    sys.path.insert(0, str(folder))
    contributed = "django.contrib."
    settings.configure(
        SECRET_KEY="test", ROOT_URLCONF="shelf.urls", ALLOWED_HOSTS=["testserver"], STATIC_URL="/static/", TIME_ZONE="Europe/Berlin",
        DEFAULT_AUTO_FIELD="django.db.models.BigAutoField", PASSWORD_HASHERS=[contributed + "auth.hashers.MD5PasswordHasher"],
        DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "HOST": "127.0.0.1", "PORT": port, "USER": "admin", "NAME": new_database(port, "shelf")}},
        INSTALLED_APPS=[contributed + name for name in ("admin", "auth", "contenttypes", "sessions", "messages")] + ["shelf"],
        MIDDLEWARE=[contributed + name for name in ("sessions.middleware.SessionMiddleware", "auth.middleware.AuthenticationMiddleware", "messages.middleware.MessageMiddleware")],
        TEMPLATES=[{"BACKEND": "django.template.backends.django.DjangoTemplates", "APP_DIRS": True, "OPTIONS": {"context_processors": [
            "django.template.context_processors.request", contributed + "auth.context_processors.auth", contributed + "messages.context_processors.messages"]}}])
    django.setup()


def printed(*command):
    output = io.StringIO()
    call_command(*command, stdout=output)
    return output.getvalue()


def queries():
    from django.db.models import Avg, Count, Sum, Value
    from django.db.models.functions import Coalesce
    from shelf.models import Author, Book

    ann = Author.objects.create(name="Ann", address="2001:db8::1", profile={"tags": ["sea"], "age": 41})
    Author.objects.create(name="Bo", address="10.0.0.7")
    Book.objects.bulk_create([Book(author=ann, title=title, price=price) for title, price in [("Tides", "19.99"), ("Sails", "5.00")]])
    totals = Author.objects.annotate(n=Count("books"), worth=Coalesce(Sum("books__price"), Value(decimal.Decimal(0)))).order_by("name")
    check("Django annotates", lambda: equal([(author.name, author.n, str(author.worth)) for author in totals], [("Ann", 2, "24.99"), ("Bo", 0, "0")]))
    check("Django aggregates", lambda: equal(Book.objects.aggregate(mean=Avg("price"))["mean"], decimal.Decimal("12.495")))
    check("Django asks JSONField", lambda: equal(Author.objects.get(profile__age__gt=40, profile__tags__contains=["sea"], profile__has_key="tags").profile, ann.profile))
    check("Django asks GenericIPAddressField", lambda: equal([Author.objects.get(address="2001:0db8::0001").name, Author.objects.get(address__startswith="10.").name], ["Ann", "Bo"]))


def admin():
    from django.contrib.auth.models import User
    from django.test import Client
    from shelf.models import Author, Book

    User.objects.create_superuser("root", password="secret")
    client = Client()
    check("Django's admin logs in", lambda: equal(client.post("/admin/login/", {"username": "root", "password": "secret"}).status_code, 302))
    for page, shown in [("", "Authors"), ("shelf/author/?q=an", "2001:db8::1"), ("shelf/book/", "2 books"), ("shelf/author/1/change/", "sea"), ("auth/user/1/change/", "root")]:
        check(f"Django's admin shows /{page}", lambda: shown in client.get(f"/admin/{page}").content.decode())
    client.post("/admin/shelf/author/add/", {"name": "Cy", "address": "::1", "profile": '{"a": null}'})
    check("Django's admin adds", lambda: equal(Author.objects.get(name="Cy").profile, {"a": None}))
    client.post("/admin/shelf/author/1/delete/", {"post": "yes"})
    check("Django's admin deletes with what depends", lambda: equal(Book.objects.count(), 0))


configure(sys.argv[1], pathlib.Path(sys.argv[2]))
check("Django migrates", lambda: "shelf.0001_initial... OK" in printed("makemigrations", "shelf") + printed("migrate"))
check("Django finds no second migration", lambda: "No changes" in printed("makemigrations", "shelf"))
check("Django reads its models back", lambda: all(text in printed("inspectdb", "shelf_author") for text in ("CharField(unique=True)", "GenericIPAddressField", "JSONField")))
queries()
admin()
done()
