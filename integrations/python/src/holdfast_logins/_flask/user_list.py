"""Reads the transition's file of users, as databases and spreadsheets write it."""

from __future__ import annotations

import csv
import re
from collections.abc import Iterator
from typing import TextIO

from .._errors import LoginsError
from .._login import User
from .binds import REMEDY, chooses_binds
from .users import get_logins, load_account, user_of

# The headings of the column with the IDs. The first that a file has counts.
HEADINGS = ("get_id", "fs_uniquifier", "user_id", "id")
# The lines that mysql and psql print around a table's rows.
TABLE_RULE = re.compile(r"[+-]*--[+-]*")
TABLE_FOOTER = re.compile(r"\(\d+ rows?\)|\d+ rows? in set.*")
TABLE_SEPARATOR = re.compile(r"(?:^|\s)\|(?=\s|$)")
LINES_SHOWN = 10
ADVICE = "Each line must hold an account's get_id(), in its first column or in one with the heading id."

Row = tuple[int, list[str]]


def _rows(lines: list[str]) -> Iterator[Row]:
    """Each row with its line number."""
    if any(TABLE_RULE.fullmatch(line.strip()) for line in lines[:3]):
        for number, line in enumerate(map(str.strip, lines), 1):
            if not TABLE_RULE.fullmatch(line) and not TABLE_FOOTER.fullmatch(line):
                yield number, TABLE_SEPARATOR.split(line.removeprefix("|") if line.endswith("|") else line)
        return
    delimiter = re.search(r"[,;\t]", next(filter(str.strip, lines), ""))
    reader = csv.reader(lines, delimiter=delimiter[0] if delimiter else ",", skipinitialspace=True, strict=True)
    try:
        for cells in reader:
            yield reader.line_num, cells
    except csv.Error as error:
        raise LoginsError(f"Line {reader.line_num} is not CSV ({error}). Correct its quotes.") from None


def _ids(file: TextIO) -> list[tuple[int, str]]:
    try:
        lines = list(file)
    except UnicodeDecodeError:
        raise LoginsError("The file of users is not in UTF-8. Save it as CSV in UTF-8.") from None
    rows = [(number, [cell.strip() for cell in cells]) for number, cells in _rows(lines) if "".join(cells).strip()]
    first = [cell.lower() for cell in rows[0][1]] if rows else []
    heading = next((name for name in HEADINGS if name in first), None)
    column = first.index(heading) if heading else 0
    return [(number, cells[column] if column < len(cells) else "") for number, cells in rows[1 if heading else 0 :]]


def _user(number: int, framework_id: str) -> User | None:
    try:
        account = load_account(framework_id) if framework_id else None
    except Exception as error:
        raise LoginsError(
            f"The user_loader fails for {framework_id!r} on line {number}: {error!r}. {ADVICE}"
        ) from error
    # A loader may also accept "042" for 42, but no session has that ID.
    if account is None or not (get_logins().has_user_function or str(account.get_id()) == framework_id):
        return None
    user = user_of(account, framework_id)
    if user.place and not chooses_binds():
        raise LoginsError(f"A transition needs an ID that includes the tenant's schema. {REMEDY} Then pass --tenant.")
    return user


def read_users(file: TextIO) -> list[User]:
    """Looks up every account, and fails unless all exist."""
    found = [(number, framework_id, _user(number, framework_id)) for number, framework_id in _ids(file)]
    if unknown := [f"line {number} ({framework_id!r})" for number, framework_id, user in found if not user]:
        more = f" and {len(unknown) - LINES_SHOWN} more" if len(unknown) > LINES_SHOWN else ""
        raise LoginsError(
            f"The user_loader finds no account for {', '.join(unknown[:LINES_SHOWN])}{more}. {ADVICE} "
            "Nothing was written, so correct or delete those lines, and run the command again."
        )
    return [user for _, _, user in found if user]
