# shellcheck shell=bash
# Functions for the scripts that start emulated machines. The caller defines "fail MESSAGE".

# require_programs PACKAGES PROGRAM...: PACKAGES provide the programs.
require_programs() {
  local program
  for program in "${@:2}"; do
    command -v "$program" > /dev/null || fail "there is no $program: apt-get install $1"
  done
}

# unpack_packages TREE PACKAGE... [-- TAR_ARGUMENT...]: downloads Debian's packages and unpacks them into TREE. It installs nothing.
unpack_packages() {
  local tree=$1 packages=() file
  shift
  while [ $# -gt 0 ] && [ "$1" != -- ]; do
    packages+=("$1")
    shift
  done
  mkdir -p "$tree/downloads"
  (cd "$tree/downloads" && apt-get -qq -o APT::Sandbox::User=root download "${packages[@]}")
  for file in "$tree"/downloads/*.deb; do
    dpkg-deb --fsys-tarfile "$file" | tar -x -C "$tree" --keep-directory-symlink "${@:2}"
  done
  rm -r "$tree/downloads"
}

# unpack_kernel KERNEL INITRD FOLDERS MODULE...: writes Debian's kernel to the file KERNEL. The folder INITRD gets busybox, and the
# modules with their dependencies, numbered in the order of loading. FOLDERS lists the folders of modules to search, apart from the usual ones.
unpack_kernel() {
  local kernel=$1 initrd=$2 tree=$2/package members=() package release folder module n=10
  package=$(apt-cache depends linux-image-amd64 | awk '/Depends:/ && !found++ { print $2 }')
  [ -n "$package" ] || fail "apt-cache knows no linux-image-amd64: run apt-get update"
  for folder in lib crypto net fs/9p fs/netfs fs/fscache arch/x86/crypto drivers/virtio drivers/net $3; do
    members+=("./lib/modules/*/kernel/$folder")
  done
  unpack_packages "$tree" "$package" -- --wildcards './boot/vmlinuz-*' './lib/modules/*/modules.*' "${members[@]}"
  mv "$tree"/boot/vmlinuz-* "$kernel"
  release=$(ls "$tree/lib/modules")
  depmod -b "$tree" "$release"
  mkdir -p "$initrd"/{bin,modules}
  for module in virtio_pci 9pnet_virtio 9p "${@:4}"; do
    modprobe -d "$tree" -S "$release" --show-depends "$module"
  done | awk '$1 == "insmod" && !seen[$2]++ { print $2 }' | while read -r module; do
    cp "$module" "$initrd/modules/$n-$(basename "$module")"
    n=$((n + 1))
  done
  cp "$(command -v busybox)" "$initrd/bin/busybox"
  rm -r "$tree"
}

# pack_initrd FOLDER: prints its archive.
pack_initrd() {
  (cd "$1" && find . | cpio -o -H newc --quiet)
}
