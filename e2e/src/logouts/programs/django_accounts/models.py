from django.contrib.auth.base_user import AbstractBaseUser
from django.db import models


class Account(AbstractBaseUser):
    name = models.TextField(primary_key=True)
    last_login = None
    USERNAME_FIELD = "name"
