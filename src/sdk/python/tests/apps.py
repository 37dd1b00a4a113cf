"""The same routes in each framework. Each route responds with the caller's ID."""

import asyncio
import os
from typing import Annotated

import httpx

from conclave_iam import Client, Verifier

urlpatterns = []


def requirements(helpers):
    return {
        "roles": helpers.require_roles(["admin", "trader"]),
        "scopes": helpers.require_scopes("read", "write"),
        "any-scope": helpers.require_any_scope(["read", "write"]),
        "permission": helpers.require_permission("order:read", resource=("order", "order")),
        "access": helpers.require_access("read", ("order", "order")),
        "any-organization": helpers.require_organization(),
        "organization": helpers.require_organization("order", roles=["editor", "owner"]),
    }


def getters(helpers):
    return {
        "token": helpers.get_current_token_payload,
        "user": helpers.get_current_user,
        "service": helpers.get_current_service_client,
        "optional": helpers.get_optional_current_user,
    }


def decorators(helpers):
    plain = {"token": helpers.require_token, "user": helpers.require_user, "service": helpers.require_service_client}
    return plain | requirements(helpers)


def body(caller):
    return {"id": caller["sub"] if isinstance(caller, dict) else caller and caller.id}


def fastapi_app(verifier):
    from fastapi import Depends, FastAPI

    from conclave_iam import fastapi as helpers

    app = FastAPI()
    helpers.init_app(app, verifier)
    for name, dependency in (getters(helpers) | requirements(helpers)).items():

        @app.post(f"/{name}/{{order}}")
        def route(caller: Annotated[object, Depends(dependency)]):
            return body(caller)

    return app


def flask_app(verifier):
    from flask import Flask

    from conclave_iam import flask as helpers

    app = Flask(__name__)
    helpers.init_app(app, verifier)
    app.post("/optional/<order>")(lambda order: body(helpers.get_optional_current_user()))
    for name, protect in decorators(helpers).items():
        get = getters(helpers).get(name, helpers.get_current_token_payload)
        app.post(f"/{name}/<order>", endpoint=name)(protect(lambda order, get=get: body(get())))
    return app


def django_app(verifier, is_async=False):
    from django.conf import settings
    from django.core.asgi import get_asgi_application
    from django.core.wsgi import get_wsgi_application
    from django.http import JsonResponse
    from django.urls import path
    from django.views.decorators.csrf import csrf_exempt

    from conclave_iam import django as helpers

    if not settings.configured:
        middleware = ["django.middleware.csrf.CsrfViewMiddleware", "conclave_iam.django.ConclaveMiddleware"]
        settings.configure(ROOT_URLCONF=__name__, MIDDLEWARE=middleware, ALLOWED_HOSTS=["*"], SECRET_KEY="test")
    settings.CONCLAVE_VERIFIER = verifier

    def view(request, order, get):
        return JsonResponse(body(get(request)))

    async def async_view(request, order, get):
        return view(request, order, get)

    urlpatterns[:] = [path("optional/<order>", csrf_exempt(view), {"get": helpers.get_optional_current_user})]
    for name, protect in decorators(helpers).items():
        get = getters(helpers).get(name, helpers.get_current_token_payload)
        urlpatterns.append(path(f"{name}/<order>", protect(async_view if is_async else view), {"get": get}))
    return get_asgi_application() if is_async else get_wsgi_application()


def sender(framework, verifier):
    """A function that sends a request to the framework's application, within this process."""
    is_async = framework in ("fastapi", "django-async")
    create = {"fastapi": fastapi_app, "flask": flask_app}.get(framework)
    app = create(verifier) if create else django_app(verifier, is_async)

    def send(route, token, order="1001", scheme="bearer"):
        url, headers = f"http://app.test/{route}/{order}", {"authorization": f"{scheme} {token}"} if token else {}
        if is_async:
            return asyncio.run(httpx.AsyncClient(transport=httpx.ASGITransport(app)).post(url, headers=headers))
        return httpx.Client(transport=httpx.WSGITransport(app)).post(url, headers=headers)

    return send


def preloaded():
    """For `gunicorn --preload`: the verifier has open connections and a status list before the workers are forked."""
    verifier = Verifier(Client.from_env(), audience="conclave", require_status=True)
    verifier.verify(os.environ["CONCLAVE_TOKEN"])
    return flask_app(verifier)
