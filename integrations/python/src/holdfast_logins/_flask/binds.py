"""Finds the tenant's database or schema in which Flask-SQLAlchemy stores an account."""

from __future__ import annotations

from typing import Any

from flask import current_app

from .._errors import ConfigurationError
from .._login import place_of

DEFAULT_BIND = "default"
REMEDY = (
    'Set HOLDFAST_USER to a function that returns a unique ID: `lambda user: f"{user.tenant}:{user.id}"` for tenants, '
    "or `lambda user: user.get_id()` if all users are in one database."
)


def database() -> Any:
    """The application's `SQLAlchemy` object, or None if it does not have Flask-SQLAlchemy 3 or later."""
    db = current_app.extensions.get("sqlalchemy")
    return db if hasattr(db, "metadatas") else None


def _user_mappers() -> list[Any]:
    mappers = database().Model.registry.mappers
    return [one for one in mappers if hasattr(one.class_, "get_id") and hasattr(one.class_, "is_authenticated")]


def _session() -> Any:
    # Tests often replace the scoped session by a plain one.
    session = database().session
    return session() if callable(session) else session


def _declared_bind(mapper: Any) -> str | None:
    key: str | None = mapper.local_table.metadata.info.get("bind_key")
    return key


def _declared_binds() -> set[str | None]:
    return set(map(_declared_bind, _user_mappers()))


def chooses_binds() -> bool:
    """Whether the bind of an account depends on the request or on the account."""
    if not (db := database()):
        return False
    from flask_sqlalchemy import SQLAlchemy
    from flask_sqlalchemy.session import Session

    # This must not create the session, which may need the request's tenant.
    session_class = getattr(getattr(db.session, "session_factory", None), "class_", None)
    is_plain = getattr(session_class, "get_bind", None) is Session.get_bind and type(db).engines is SQLAlchemy.engines
    return not is_plain or len(_declared_binds()) > 1


def place_of_account(account: object) -> str:
    """It is empty for an account that is no model, and if the application has one database for its users."""
    if not database():
        return ""
    from sqlalchemy import inspect

    state: Any = inspect(account, raiseerr=False)
    if state is None:
        return ""
    if state.identity_token is not None:
        # SQLAlchemy itself tells apart the rows of several shards by this token.
        return place_of(str(state.identity_token))
    return _place(state.mapper, state.session or _session())


def place_of_any_account() -> str:
    """Where an account would be stored now, for one that is not at hand."""
    places = {_place(mapper, _session()) for mapper in _user_mappers()} if database() else set()
    if len(places) > 1:
        raise ConfigurationError("The users are in several databases, so pass the user, and not only the ID.")
    return places.pop() if places else ""


def _place(mapper: Any, session: Any) -> str:
    from flask_sqlalchemy import SQLAlchemy

    # An application may override this property, to show each request only its tenant's engine.
    engines = {key: one.engine for key, one in vars(SQLAlchemy)["engines"].fget(database()).items()}
    home = _declared_bind(mapper) if len(_declared_binds()) <= 1 else None
    writer = _writer(mapper, session)
    key = _bind_of(writer.engine, engines, home)
    schema = _chosen_schema(mapper, session, writer)
    has_own_schema = schema and schema != _schema(mapper, engines.get(key, writer))
    if key == home and not has_own_schema:
        return ""
    if key is None and DEFAULT_BIND in engines:
        raise ConfigurationError(f"Holdfast cannot tell the default bind from the one named {DEFAULT_BIND}. {REMEDY}")
    return place_of(key or DEFAULT_BIND, *([schema] if has_own_schema else []))


def _writer(mapper: Any, session: Any) -> Any:
    """Asks as a flush would, because SQLAlchemy's recipe for read replicas decides by this attribute."""
    was_flushing, session._flushing = session._flushing, True
    try:
        return session.get_bind(mapper=mapper, clause=mapper.local_table.update())
    finally:
        session._flushing = was_flushing


def _address(engine: Any) -> Any:
    # Flask-SQLAlchemy adds this option to MySQL's URLs.
    return engine.url.difference_update_query(["charset"])


def _bind_of(engine: Any, engines: dict[str | None, Any], home: str | None) -> str | None:
    keys = [key for key, one in engines.items() if key != home and one.pool is engine.pool]
    is_at_home = home in engines and _address(engine) == _address(engines[home])
    if keys:
        # A bind such as "primary" is only another name if it repeats the URL, without options of its own.
        is_plain_url = not isinstance(current_app.config["SQLALCHEMY_BINDS"].get(keys[0]), dict)
        is_alias = is_at_home and is_plain_url and engine.pool is not engines[home].pool
        return home if is_alias else keys[0]
    if is_at_home:
        return home
    raise ConfigurationError(f"Holdfast cannot name this user's database, which is not in SQLALCHEMY_BINDS. {REMEDY}")


def _chosen_schema(mapper: Any, session: Any, writer: Any) -> Any:
    """An application can choose the schema on an engine, on the transaction's connection, or whenever one begins."""
    if session.in_transaction():
        return _schema(mapper, session.connection(bind_arguments={"mapper": mapper}))
    if session.dispatch.after_begin:
        with database().session.session_factory() as other:
            return _schema(mapper, other.connection(bind_arguments={"mapper": mapper}))
    return _schema(mapper, writer)


def _schema(mapper: Any, bind: Any) -> Any:
    return (bind.get_execution_options().get("schema_translate_map") or {}).get(mapper.local_table.schema)
