#!/usr/bin/env bash
# Builds the packages of a release for this machine's architecture, with the binary's SBOM and SHA256SUMS. Publishes nothing.
#
#   scripts/package.sh             all kinds
#   scripts/package.sh KIND ...    only these: tarball, deb, image, wheel, npm, chart
#
#   OUT=DIR            where they go [target/packages/VERSION]
#   SIGNING_KEY=ID     the fingerprint or email address of a secret key of gpg, which signs SHA256SUMS in SHA256SUMS.asc
#   BIN=FILE           an existing static binary, instead of the one that scripts/image.sh builds
#   NOTICES=FILE       the output of `scripts/supply.sh notices` for that binary, on a machine without Rust
#   SBOM=FILE          the output of `scripts/supply.sh sbom`, likewise
#   COMPRESSION=1..9   the level of gzip [9]
#   MAINTAINER=TEXT    of the Debian package, as `Name <email>`
#
# `deb` needs dpkg-deb, `image` Docker, `wheel` pip, `npm` Node 26, and `chart` Helm or micromamba.
set -euo pipefail
case ${1:-} in -h | --help) sed -n '2,15s/^# \{0,1\}//p' "$0"; exit ;; esac
source "$(dirname "$0")/lib.sh"
source "$here/scripts/deploy/helm/tools.sh"
umask 022

deploy=$here/scripts/deploy
version=$(sed -n 's/^version = "\(.*\)"/\1/p' "$here/Cargo.toml" | head -n 1)
architecture=$(uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/')
out=${OUT:-$here/target/packages/$version}
level=${COMPRESSION:-9}
# Packages wait here until all are built, so a failure leaves $out as it was.
built=$work/built
# With the time of the commit, the same binary gives the same tarball and Debian package.
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git -C "$here" log -1 --format=%ct 2> /dev/null || date +%s)}
export SOURCE_DATE_EPOCH

# Sets BIN and NOTICES to absolute paths, and adds the SBOM to the packages.
need_binary() {
  [ -n "${BIN:-}" ] || "$here/scripts/image.sh" binary
  [[ -f $bin && -x $bin ]] || die "$bin is not an executable file"
  BIN=$(realpath "$bin")
  [[ $(LC_ALL=C ldd "$BIN" 2>&1) =~ statically\ linked|not\ a\ dynamic ]] ||
    die "$BIN is not static: build it with 'scripts/image.sh binary'"
  [ "$("$BIN" --version)" = "conclave $version" ] || die "$BIN is not Conclave $version"

  [[ -n ${NOTICES:-} && -n ${SBOM:-} ]] || command -v cargo > /dev/null ||
    die "without Rust, set NOTICES and SBOM: see $0 --help"
  if [ -z "${NOTICES:-}" ]; then
    NOTICES=$work/notices
    "$here/scripts/supply.sh" notices > "$NOTICES"
  fi
  NOTICES=$(realpath -e "$NOTICES")

  if [ -z "${SBOM:-}" ]; then
    SBOM=$work/sbom
    "$here/scripts/supply.sh" sbom > "$SBOM"
  fi
  grep -qF "/conclave@$version\"" "$SBOM" || die "$SBOM is not an SBOM of Conclave $version"
  install -m 644 "$SBOM" "$built/conclave-$version-linux-$architecture.cdx.json"
}

# Prints a detached OpenPGP signature of the standard input.
sign_input() { gpg --batch --local-user "$SIGNING_KEY" --digest-algo SHA512 --armor --detach-sign; }

check_signing_key() {
  # An empty value is usually a secret that CI did not pass, so it must not mean "unsigned".
  [ -n "$SIGNING_KEY" ] || die "SIGNING_KEY is empty: name a key, or unset it to build without a signature"
  # gpg would print it in its error.
  [[ $SIGNING_KEY != *'PRIVATE KEY'* ]] || die "SIGNING_KEY must name a key, not contain it: run 'gpg --import' first"
  command -v gpg > /dev/null || die "SIGNING_KEY requires gpg"
  sign_input < /dev/null > /dev/null || die "gpg cannot sign with SIGNING_KEY: see 'gpg --list-secret-keys'"
}

# stage DIR PREFIX ZSH_DIR: fills DIR with the files that will be installed below PREFIX.
stage() {
  local share=$1/share
  need_binary
  install -D "$BIN" "$1/bin/conclave"
  mkdir -p "$1/lib/systemd/system" "$share"/{doc,man/man1,bash-completion/completions,"zsh/$3",fish/vendor_completions.d}
  sed "s|/usr/local/|$2/|g" "$deploy/systemd/conclave.service" > "$1/lib/systemd/system/conclave.service"
  install -D -m 644 -t "$share/conclave" "$deploy"/{systemd/conclave.toml,prometheus/alerts.yml}
  install -m 644 "$deploy/grafana/conclave.json" "$share/conclave/dashboard.json"
  "$BIN" completions bash > "$share/bash-completion/completions/conclave"
  "$BIN" completions zsh > "$share/zsh/$3/_conclave"
  "$BIN" completions fish > "$share/fish/vendor_completions.d/conclave.fish"
  "$BIN" man "$share/man/man1" > /dev/null
  gzip -9n "$share"/man/man1/*.1
  cp -R --no-preserve=mode "$here/docs" "$share/doc/conclave"
  # One file, because minimal Debian and Ubuntu systems install only `copyright` of a package's documentation.
  { cat "$here/LICENSE"; echo; cat "$NOTICES"; } > "$share/doc/conclave/copyright"
}

package_tarball() {
  local name=conclave-$version-linux-$architecture
  stage "$work/$name" /usr/local site-functions
  # No entries for directories: they would replace symbolic links in /usr/local, and change the modes of its directories.
  (cd "$work" && find "$name" -type f | LC_ALL=C sort |
    tar -c --owner=0 --group=0 --numeric-owner --mtime="@$SOURCE_DATE_EPOCH" -T -) | gzip "-${level}n" > "$built/$name.tar.gz"
}

package_deb() {
  local root=$work/deb control
  stage "$root/usr" /usr vendor-completions
  install -D -m 644 "$deploy/debian/needrestart.conf" "$root/etc/needrestart/conf.d/conclave.conf"
  install -D -t "$root/DEBIAN" "$deploy"/debian/{postinst,prerm,postrm}
  find "$root/etc" -type f -printf '/etc/%P\n' > "$root/DEBIAN/conffiles"
  (cd "$root" && find usr -type f | LC_ALL=C sort | xargs -d '\n' md5sum > DEBIAN/md5sums)
  control=$(< "$deploy/debian/control")
  # In Debian, 1.0.0~rc.1 comes before 1.0.0, but 1.0.0-rc.1 after it.
  control=${control/@VERSION@/"${version/-/\~}"}
  control=${control/@ARCHITECTURE@/"$architecture"}
  control=${control/@MAINTAINER@/"${MAINTAINER:-The Conclave authors <root@localhost>}"}
  say "${control/@SIZE@/"$(du -sk --apparent-size "$root" | cut -f 1)"}" > "$root/DEBIAN/control"
  dpkg-deb --root-owner-group -Zgzip "-z$level" --build "$root" "$built" > /dev/null
}

package_image() {
  need_binary
  BIN=$BIN NOTICES=$NOTICES "$here/scripts/image.sh" > /dev/null
  docker save "conclave:$version" | gzip "-${level}n" > "$built/conclave-image-$version-$architecture.tar.gz"
}

package_wheel() {
  python3 -m pip wheel --quiet --disable-pip-version-check --no-deps --wheel-dir "$built" "$here/src/sdk/python"
}

package_npm() {
  install_npm_project src/sdk/typescript
  (cd "$npm_project" && npm pack --loglevel error --pack-destination "$built" >&2)
  [ -f "$built/conclave-iam-$version.tgz" ] || die "run 'npm version $version' in src/sdk/typescript"
}

package_chart() {
  use_helm
  helm package "$deploy/helm/conclave" --version "$version" --app-version "$version" --destination "$built" > /dev/null
}

[ "$#" -gt 0 ] || set -- tarball deb image wheel npm chart
for kind; do
  declare -F "package_$kind" > /dev/null || die "unknown kind '$kind': see $0 --help"
done
[ ! -v SIGNING_KEY ] || check_signing_key

mkdir -p "$built" "$out"
for kind; do
  say "building $kind"
  "package_$kind"
done

rm -f "$out/SHA256SUMS.asc"
mv "$built"/* "$out"
(cd "$out" && find . -maxdepth 1 -type f -name 'conclave[-_]*' -printf '%P\n' | LC_ALL=C sort | xargs -d '\n' sha256sum > SHA256SUMS)
say "in $(realpath "$out"):"
cat "$out/SHA256SUMS"

if [ -v SIGNING_KEY ]; then
  sign_input < "$out/SHA256SUMS" > "$work/signature" || die "the packages are built, but gpg did not sign them"
  install -m 644 "$work/signature" "$out/SHA256SUMS.asc"
  say "signed in SHA256SUMS.asc"
fi
