"""The checks of the recipes for Python, Java and Go."""

import secrets
from pathlib import Path

from clients.cluster import expect
from first_day import check_first_day
from rig import MACHINE, Rig, expect_status


def flask(rig: Rig) -> None:
    rig.write("app.py", *rig.steps)
    rig.environment["FLASK_SECRET_KEY"] = secrets.token_urlsafe()
    rig.serve(f"flask run --port {rig.port}", "/")
    rig.join("engineers")
    user = expect_status(rig.browser.visit(rig.url), 200).json()
    expect((user["sub"], user["groups"]) == (rig.user_id, ["engineers"]), user)
    rig.leave("engineers")
    # The sign-out leads back to the application, and from there to the password.
    user = expect_status(rig.browser.visit(f"{rig.url}/sign-out"), 200).json()
    expect(user["groups"] == [] and rig.browser.passwords == 2, user)


def django(rig: Rig) -> None:
    settings, urls = rig.steps
    behind_proxy = 'SECURE_PROXY_SSL_HEADER = ("HTTP_X_FORWARDED_PROTO", "https")'
    home = """
from django.contrib.auth.decorators import login_required
from django.http import HttpResponse
urlpatterns += [path("", login_required(lambda request: HttpResponse(request.user.email)))]
"""
    rig.shell("django-admin startproject project .")
    for name, added in (("project/settings.py", [behind_proxy, settings]), ("project/urls.py", [urls, home])):
        rig.write(name, (rig.directory / name).read_text(), *added)
    rig.shell("python3 manage.py migrate")
    rig.serve(f"python3 manage.py runserver --noreload 127.0.0.1:{rig.port}", "/")
    page = expect_status(rig.browser.visit(rig.url), 200)
    expect(page.text == f"{rig.user}@example.com", page.text)


def spring_boot(rig: Rig) -> None:
    build, settings, application, api, start = rig.steps
    rig.write("pom.xml", build)
    rig.write("src/main/resources/application.yaml", settings)
    rig.write("src/main/java/app/Application.java", application)
    rig.write("src/main/java/app/Api.java", api)
    rig.install("mvn --batch-mode --quiet test-compile spring-boot:help")

    rig.shell(f"keytool -importcert -noprompt -file {rig.cluster.ca} -keystore trusted.p12 -storepass changeit")
    trust = "-Djavax.net.ssl.trustStore=trusted.p12 -Djavax.net.ssl.trustStorePassword=changeit"
    rig.environment = MACHINE | {"SERVER_ADDRESS": "127.0.0.1", "SERVER_PORT": str(rig.port)}
    rig.serve(f"{start} -Dspring-boot.run.jvmArguments='{trust}'", "/login")
    check_first_day(rig, sign_out_path="/logout", sign_out_button="Log Out")


def go(rig: Rig) -> None:
    install, application, api, start = rig.steps
    rig.install(install)
    rig.write("main.go", application)
    rig.write("api.go", api)
    rig.install('go vet; test -z "$(gofmt -l .)"')

    # Go's caches are in the home directory.
    rig.environment |= {"HOME": str(Path.home()), "PORT": str(rig.port)}
    rig.serve(start, "/")
    check_first_day(rig, refreshes_own_groups=False)
