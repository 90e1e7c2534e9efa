from django.contrib.auth.base_user import AbstractBaseUser
from django.db import models


class Account(AbstractBaseUser):
    """The tests of policies delete sessions by the user's name, so that is the primary key."""

    username = models.TextField(primary_key=True)
    last_login = None
    USERNAME_FIELD = "username"
