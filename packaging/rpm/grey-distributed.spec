# Makes packages of the files in grey_root. packaging/packers.sh defines the grey_* macros.
%bcond_with bundled
# Loaded at run time: libgcc by glibc for backtraces, and libcurl by greyctl for backups on S3.
%if %{with bundled}
%global loaded_library libgcc_s.so.1()(64bit)
%else
%global loaded_library libcurl.so.4()(64bit)
%endif

Name:           grey-distributed
Version:        %{grey_version}
Release:        1
Summary:        Strongly consistent, sharded key-value store composed of plugins
License:        Apache-2.0
# For greyctl doctor --bundle.
Requires:       tar, gzip
Requires:       %{loaded_library}
Requires(post): systemd, util-linux
Requires(preun): systemd

%debug_package
%global _debugsource_packages 0
# Two builds of one commit are equal.
%global source_date_epoch_from_changelog 0
%global use_source_date_epoch_as_buildtime 1
%global clamp_mtime_to_source_date_epoch 1
%global _buildhost reproducible
# Nothing of what is usually done afterwards is left to do.
%global __os_install_post %{nil}
# Links to programs by build id only beside their symbols, since libraries of others are here, too.
%global _build_id_links alldebug

# The private libraries are neither provided nor required.
%global __provides_exclude_from ^%{_prefix}/lib/grey/
%global __requires_exclude ^(%{grey_private})[(]

%description
greyd stores keys in shards, each replicated by its own Raft group. An
acknowledged write is on disk on a majority of the shard's replicas, and any
node serves any request. Transport, consensus, storage, membership, metrics and
the HTTP API are plugins.

This package contains the daemon, its systemd service, the greyctl tool,
the manual, and examples for Prometheus, HAProxy and nginx.

%package client
Summary:        Command-line client for Grey Distributed
Requires:       tar, gzip, %{loaded_library}

%description client
greyctl reads and writes keys, manages a cluster, and makes backups.

This package is for machines without a node. The server package,
grey-distributed, already contains greyctl.

%package dev
Summary:        Write and test plugins for Grey Distributed
# The tools use its private libraries.
Requires:       %{name} = %{version}

%description dev
This package contains the SDK headers, a CMake package that provides
grey_add_plugin(), static support libraries, and plugin templates. For testing,
it includes fake and simulated hosts, the deterministic cluster simulator
greysim, and the conformance suite that greyctl plugin test runs.

%install
mkdir -p "%{buildroot}"
cp -a "%{grey_root}"/. "%{buildroot}"
# Only what may be executed has its symbols taken out.
chmod 755 "%{buildroot}"%{_prefix}/lib/grey/*/*.so*
ln -sf ../../licenses/%{name}/LICENSE "%{buildroot}"%{_docdir}/%{name}/LICENSE
gzip -9n "%{buildroot}"%{_mandir}/man?/*
# Not the times of the tree's checkout; what is newer is dated so by rpm.
find "%{buildroot}" -exec touch -h -d @$SOURCE_DATE_EPOCH {} +

%files
%dir /etc/grey
%dir /etc/grey/certs
%config(noreplace) /etc/grey/grey.yaml
%config(noreplace) /etc/needrestart/conf.d/grey.conf
%{_bindir}/greyctl
%{_bindir}/greyd
%dir %{_prefix}/lib/grey
%{_prefix}/lib/grey/after-install
%{_prefix}/lib/grey/backup
%{_prefix}/lib/grey/lib
%{_prefix}/lib/grey/plugins
%{_prefix}/lib/systemd/system/grey*
%{_prefix}/lib/sysusers.d/grey.conf
%{_prefix}/lib/tmpfiles.d/grey.conf
%dir %{_datadir}/grey
%{_datadir}/grey/*.y*ml
%{_datadir}/grey/*.c*f*
%{_datadir}/grey/grafana-dashboard.json
%{_datadir}/bash-completion/completions/greyctl
%{_datadir}/fish/vendor_completions.d/greyctl.fish
%{_datadir}/zsh/site-functions/_greyctl
%exclude %{_datadir}/zsh/vendor-completions/_greyctl
%{_datadir}/licenses/grey-distributed
%{_mandir}/man5/grey.yaml.5*
%{_mandir}/man8/grey*.8*
%doc %{_docdir}/grey-distributed

%files client
%{_bindir}/greyctl
%dir %{_prefix}/lib/grey
%{_prefix}/lib/grey/lib
%{_datadir}/bash-completion/completions/greyctl
%{_datadir}/fish/vendor_completions.d/greyctl.fish
%{_datadir}/zsh/site-functions/_greyctl
%exclude %{_datadir}/zsh/vendor-completions/_greyctl
%{_datadir}/licenses/grey-distributed
%{_mandir}/man8/greyctl.8*
%if %{with bundled}
%dir %{_docdir}/grey-distributed
%license %{_docdir}/grey-distributed/third-party
%endif

%files dev
%{_bindir}/greysim
%{_includedir}/grey
%{_prefix}/lib/cmake/GreyDistributed
%{_prefix}/lib/grey/*.a
%{_prefix}/lib/grey/greyd-plugin-check
%{_datadir}/grey/examples
%{_datadir}/grey/plugin-template

# A first installation enables greyd and does not start it; an upgrade restarts nothing.
%post
if [ $1 -eq 1 ]; then
  systemctl --no-reload enable greyd.service || :
  %{_prefix}/lib/grey/after-install
else
  %{_prefix}/lib/grey/after-install upgrade
fi

%preun
if [ $1 -eq 0 ]; then
  systemctl --no-reload disable --now grey-backup.timer grey-backup-agent.service || :
  systemctl --no-reload disable --now greyd.service || :
fi

%postun
systemctl daemon-reload || :
[ $1 -eq 0 ] || exit 0
#LEFTOVERS#

%post client -p /sbin/ldconfig
%postun client -p /sbin/ldconfig

%changelog
