#!/usr/bin/env bash
# Puts the libraries that Fedora and EL have in other versions than Debian 12 into the package:
#   bundle-libraries.sh BUILDROOT
# They stand in PREFIX/lib/grey/lib, where greyd, greyctl and the plugins look first and nobody else.
# Linking them in instead would need libraries compiled for that, which Debian has for few of them.
set -euo pipefail
root=$1/usr
private=$root/lib/grey/lib

# The same name and the same symbols there as here: these come from the system. CMake has already
# installed libstdc++ if the compiler needs its own.
system='^(ld-linux.*|lib(c|m|dl|rt|pthread|gcc_s|stdc\+\+|ssl|crypto|z|zstd|lz4))\.so'

mkdir -p "$private" "$root/share/licenses/grey-distributed"
mapfile -t programs < <(find "$root/bin" "$root/lib/grey" -type f ! -path "$private/*" -exec sh -c \
  'for f; do [ "$(head -c 4 "$f" | tail -c 3)" = ELF ] && echo "$f"; done; true' sh {} +)
ldd "${programs[@]}" | awk '$2 == "=>" {print $1, $3}' | sort -u | while read -r name file; do
  [[ $name =~ $system ]] && continue
  install -m 755 "$(realpath "$file")" "$private/$name"
  patchelf --set-rpath '$ORIGIN' "$private/$name"
  package=$(dpkg-query -S "*/$name" | sed 's/:.*//;q')
  source=$(dpkg-query -W -f '${source:Package}' "$package")
  install -m 644 "/usr/share/doc/$package/copyright" "$root/share/licenses/grey-distributed/$source"
done
# Embedded in api_http.so.
install -m 644 /usr/share/doc/libjs-chart.js/copyright "$root/share/licenses/grey-distributed/chart.js"
for program in "${programs[@]}"; do
  case $program in
    */bin/*) patchelf --set-rpath '$ORIGIN/../lib/grey/lib' "$program" ;;
    */plugins/*) patchelf --set-rpath '$ORIGIN/../lib' "$program" ;;
    *) patchelf --set-rpath '$ORIGIN/lib' "$program" ;;
  esac
done
