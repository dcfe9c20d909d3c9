# Sourced by the scripts that download packages without installing them. Needs no root, and apt verifies the signatures.

# debian_source_line TYPE SUITE: a sources.list entry for a Debian release, on this system's Debian mirror or DEBIAN_MIRROR
debian_source_line() {
  local mirror=${DEBIAN_MIRROR:-$(apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' 'Label: Debian' | sed -n 1p)}
  echo "$1 [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] ${mirror:-http://deb.debian.org/debian} $2 main"
}

# private_apt ARGUMENT...: apt-get with its state in ./apt. The file ./sources.list, if it exists, replaces the system's sources.
private_apt() {
  local options=(-q -o "Dir::State::lists=$PWD/apt" -o "Dir::State::status=$PWD/apt/status" -o "Dir::Cache=$PWD/apt"
    -o "Dir::Cache::archives=$PWD" -o "APT::Sandbox::User=$(id -un)" -o Debug::NoLocking=true -o APT::Get::List-Cleanup=false)
  [ ! -e sources.list ] || options+=(-o "Dir::Etc::sourcelist=$PWD/sources.list" -o Dir::Etc::sourceparts=/dev/null)
  mkdir -p apt/partial && touch apt/status
  apt-get "${options[@]}" "$@" >apt/log 2>&1 || { cat apt/log >&2; return 1; }
}
