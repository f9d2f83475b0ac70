# The Debian package and the RPM, which `make deb` and `make rpm` build from the files that `make install` installs.
name: luavs
version: ${VERSION} # 1.2.0-dev becomes 1.2.0~dev, which sorts before 1.2.0
release: 1
arch: ${ARCH}
maintainer: ${MAINTAINER}
license: Apache-2.0
section: net
priority: optional
description: |-
  IPVS load balancing by policies written in Lua
  LuaVS runs a load balancer on Linux Virtual Server (IPVS). It checks the real
  servers, and keeps those that work in the IPVS table of the kernel, as policies
  say that you write in Lua.

contents:
  # The RPM owns none of the directories that it shares with other packages.
  - { src: build/package/usr/bin/luavs, dst: /usr/bin/luavs }
  - { src: build/package/usr/lib, dst: /usr/lib, type: tree, disown_subtree: [/usr/lib/*] }
  - { src: build/package/usr/share/doc/luavs, dst: /usr/share/doc/luavs, type: tree }
  - { src: build/package/usr/share/man, dst: /usr/share/man, type: tree }
  - { src: build/package/usr/share/bash-completion, dst: /usr/share/bash-completion, type: tree }
  - { src: build/package/usr/share/fish, dst: /usr/share/fish, type: tree }
  - { src: build/package/etc/default/luavs, dst: /etc/default/luavs, type: config|noreplace }

  - { packager: rpm, src: build/package/usr/share/zsh, dst: /usr/share/zsh, type: tree }
  - { packager: rpm, src: LICENSE, dst: /usr/share/licenses/luavs/LICENSE, type: license, file_info: &public { mode: 0644 } }
  - { packager: rpm, dst: /usr/share/licenses/luavs, type: dir }

  - { packager: deb, src: build/package/usr/share/zsh/site-functions/_luavs, dst: /usr/share/zsh/vendor-completions/_luavs }
  - { packager: deb, src: build/package/changelog.gz, dst: /usr/share/doc/luavs/changelog.gz }
  - { packager: deb, src: build/package/changelog.Debian.gz, dst: /usr/share/doc/luavs/changelog.Debian.gz }
  - { packager: deb, src: cmd/luavs/packaging/copyright, dst: /usr/share/doc/luavs/copyright, file_info: *public }
  - { packager: deb, src: cmd/luavs/packaging/lintian-overrides, dst: /usr/share/lintian/overrides/luavs, file_info: *public }

scripts:
  postinstall: cmd/luavs/packaging/postinst
  preremove: cmd/luavs/packaging/prerm
  postremove: cmd/luavs/packaging/postrm

# Both provide useradd.
overrides:
  deb:
    depends: [passwd]
rpm:
  requires:
    post: [shadow-utils]
  buildhost: luavs.invalid
