"""A Django project with the settings that django-scim2 documents, and its stock adapters and filters."""

import os

SECRET_KEY = "only for this test"
ALLOWED_HOSTS = ["127.0.0.1"]
ROOT_URLCONF = "django_site.urls"
INSTALLED_APPS = ["django.contrib.auth", "django.contrib.contenttypes", "django_scim", "django_site"]
MIDDLEWARE = ["django_site.middleware.authenticate"]
AUTH_USER_MODEL = "django_site.User"
DEFAULT_AUTO_FIELD = "django.db.models.AutoField"
# The tables are created from the models.
MIGRATION_MODULES = {"auth": None, "contenttypes": None}

DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.sqlite3",
        "NAME": os.environ["DATABASE"],
        # A user gets its SCIM ID in a second statement.
        "ATOMIC_REQUESTS": True,
        "OPTIONS": {"transaction_mode": "IMMEDIATE", "timeout": 60, "init_command": "PRAGMA synchronous=OFF"},
    }
}

SCIM_SERVICE_PROVIDER = {
    "NETLOC": "127.0.0.1",
    "AUTHENTICATION_SCHEMES": [{"type": "oauth2", "name": "OAuth 2", "description": "A bearer token"}],
    "GROUP_MODEL": "django_site.models.Group",
}
