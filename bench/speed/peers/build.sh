#!/bin/bash
# Fetches the peers from their package registries, and builds them: build.sh FOLDER PYTHON, both absolute.
set -eu -o pipefail
folder=$1 python=$2
cd "$(dirname "$0")"
for tool in go cargo spin; do
    command -v $tool >/dev/null || { echo "the peers need the program $tool: install Go, Rust and spin" >&2 && exit 1; }
done

[[ -d $folder/python ]] || "$python" -m pip install -q --disable-pip-version-check --target "$folder/python" simpy==4.1.2

mkdir -p "$folder/spin"
for model in paxos lamport; do
    cp $model.pml "$folder/spin"
    (cd "$folder/spin" && spin -a $model.pml && cc -O2 -w -DSAFETY -o $model pan.c)
done

cc -O2 -o "$folder/bare-loop" bare_loop.c

go build -C etcd -buildvcs=false -o "$folder/etcd-raft"

# Only porcupine's tests have its models and readers, so the driver is one more test in a copy of the module.
if [[ ! -d $folder/porcupine ]]; then
    module=github.com/anishathalye/porcupine@v1.3.1
    go mod download $module
    cp -r --no-preserve=mode "$(go env GOMODCACHE)/$module" "$folder/porcupine"
fi
cp speed_test.go "$folder/porcupine"
go test -C "$folder/porcupine" -vet=off -c -o speed

[[ -x $folder/stateright/bin/paxos ]] || CARGO_PROFILE_RELEASE_LTO=true \
    cargo install -q --locked -j "${JOBS:-default}" --root "$folder/stateright" stateright@0.31.0 --example 2pc --example paxos
