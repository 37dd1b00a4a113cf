"""Creates a user for each of Django's password hashers, and prints the output of dumpdata.

    django_users.py PASSWORD
"""
import sys

import django
from django.conf import settings
from django.core.management import call_command

HASHERS = ["PBKDF2", "PBKDF2SHA1", "Argon2", "BCryptSHA256", "BCrypt", "Scrypt", "MD5"]


def main(password: str) -> None:
    settings.configure(
        INSTALLED_APPS=["django.contrib.contenttypes", "django.contrib.auth"],
        DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"}},
        PASSWORD_HASHERS=[f"django.contrib.auth.hashers.{name}PasswordHasher" for name in HASHERS],
    )
    django.setup()
    call_command("migrate", verbosity=0)
    # Models can be imported only after the setup.
    from django.contrib.auth.hashers import get_hashers, make_password
    from django.contrib.auth.models import Group, User

    editors = Group.objects.create(name="editors")
    for hasher in get_hashers():
        name = f"django-{hasher.algorithm}"
        user = User.objects.create(
            username=name, email=f"{name}@example.com", first_name="Zoë", password=make_password(password, hasher=hasher)
        )
        user.groups.add(editors)
    User.objects.create_user("django-inactive", password=password, is_active=False)
    User.objects.create_superuser("django-unusable")
    call_command("dumpdata", "auth.group", "auth.user")


if __name__ == "__main__":
    main(sys.argv[1])
