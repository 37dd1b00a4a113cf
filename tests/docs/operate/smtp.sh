# shellcheck shell=bash
rewrite smtps://smtp.example.com smtp+plain://127.0.0.1:8089
