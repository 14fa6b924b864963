# shellcheck shell=bash
# A bare Debian in a folder, for prove-source and prove-checkout. Needs root, debootstrap and micromamba.

make_debian() { # make_debian ROOT RELEASE PACKAGE,...: it has micromamba, and an empty folder /trial
    local root=$1 mirror file
    if [[ ! -e $root/complete ]]; then
        mirror=$(PYTHONPATH=packaging python3 -c 'import sources; print(sources.debian_mirror() or "")')
        mkdir -p "$root"
        debootstrap --variant=minbase --include="$3,ca-certificates" "$2" "$root" ${mirror:+"$mirror"} >"$root.log" 2>&1 ||
            { cat "$root.log"; return 1; }
        touch "$root/complete"
    fi
    # pip and apt reach their packages as they do outside.
    for file in /etc/{resolv.conf,hosts,pip.conf,ssl/certs/ca-certificates.crt} ${PIP_CERT:-} ${PIP_CONFIG_FILE:-}; do
        [[ ! -f $file ]] || install -D "$file" "$root$file"
    done
    install "$(command -v micromamba)" "$root/usr/bin"
    rm -rf "$root/trial"
    mkdir "$root/trial"
}

in_debian() { # in_debian ROOT SCRIPT: its mounts end with the script
    # shellcheck disable=SC2016 # the inner shell expands them
    unshare --mount env HOME=/root PATH=/usr/sbin:/usr/bin LANG=C.UTF-8 bash -ec '
        mount --bind "$0" "$0"
        for folder in /dev /proc /sys; do mount --rbind $folder "$0$folder"; done
        exec chroot "$0" bash -eux -c "$1"' "$@"
}
