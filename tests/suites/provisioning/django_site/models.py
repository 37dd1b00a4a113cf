from typing import Any

from django.contrib.auth.models import AbstractUser
from django.db import models
from django_scim.models import AbstractSCIMGroupMixin, AbstractSCIMUserMixin


class User(AbstractSCIMUserMixin, AbstractUser):
    @property
    def scim_groups(self) -> Any:
        return self.teams


class Group(AbstractSCIMGroupMixin):
    name = models.CharField(max_length=150, unique=True)
    user_set = models.ManyToManyField(User, related_name="teams")
