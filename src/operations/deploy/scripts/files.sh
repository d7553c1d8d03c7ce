#!/bin/bash
# Writes $content to $file, detects manual changes, and keeps the previous version.
#
#   $kept/written       the checksums of all files as they were written, in the format of sha256sum
#   $run/FILE           the file before this run, if it existed
#   $run/FILE.written   its line of $kept/written before this run; as soon as this exists, the step can be undone
source common.sh

# Prints the line of the file in $kept/written. Fails if no deployment has written it.
written_checksum() {
  : "${file?}" "${kept?}"
  grep -s "  $file\$" "$kept/written"
}

# Begins $kept/written.new with the lines of all other files.
copy_other_checksums() {
  # Status 1 of grep: no lines are left. Other errors, such as a full disk, must not be ignored.
  grep -v "  $file\$" "$kept/written" >"$kept/written.new" || (($? == 1))
}

checksum() {
  : "${content?}"
  printf %s "$content" | sha256sum | cut -d' ' -f1
}

# Starts no process, because a plan compares hundreds of files. `read` succeeds only if it finds a NUL byte.
has_content() {
  local found
  ! IFS= read -r -d '' found <"$file" && [[ "$found" == "$content" ]]
}

reload_units() {
  if [[ "$file" == /etc/systemd/* ]]; then systemctl daemon-reload; fi
}

# For a file that its program changes itself.
check_created() {
  : "${file?}" "${kept?}"
  written_checksum >/dev/null || pending will_be_created_once
}

# Prints the differences. $masks: a script for sed that hides secrets. $status_if_changed_by_hand: the exit status if
# the file differs both from the version that was written last and from the new one.
check_file() {
  : "${file?}" "${content?}" "${mode?}" "${owner?}" "${masks?}" "${kept?}" "${status_if_changed_by_hand?}"
  [[ -f "$file" ]] || pending file_is_new
  if has_content && [[ "$(stat -c '%a %U' "$file")" == "$mode $owner" ]]; then return 0; fi
  local status=1
  if written_checksum >/dev/null && ! written_checksum | sha256sum -c --status 2>/dev/null; then
    say file_was_changed_by_hand
    status=$status_if_changed_by_hand
  fi
  diff -u -L "$file, current" -L "$file, new" <(sed -e "$masks" "$file") <(printf %s "$content" | sed -e "$masks") || true
  exit "$status"
}

keep_previous_file() {
  : "${run?}"
  local previous=$run$file
  install -d -m 0700 "$kept" "${previous%/*}"
  touch "$kept/written"
  if [[ -e "$file" && ! -e "$previous" ]]; then
    cp -p "$file" "$previous.part"
    mv "$previous.part" "$previous"
  fi
  [[ -e "$previous.written" ]] || written_checksum >"$previous.written" || [[ -e "$previous.written" ]]
}

# $validator: a command that checks the file $new, or empty. $writer: the unit that writes the file when it stops, or
# empty.
write_file() {
  : "${file?}" "${new?}" "${content?}" "${mode?}" "${owner?}" "${validator?}" "${writer?}" "${kept?}" "${run?}"
  local output
  [[ -d "${file%/*}" ]] || install -d -m 0755 "${file%/*}"
  keep_previous_file
  (
    umask 077
    printf %s "$content" >"$new"
  )
  chown "$owner:$owner" "$new"
  chmod "$mode" "$new"
  if ! output=$(eval "$validator" 2>&1); then
    rm -f "$new"
    die file_validation_failed output="$output"
  fi
  [[ -z "$writer" ]] || systemctl stop "$writer" 2>/dev/null || true
  mv "$new" "$file"
  copy_other_checksums
  echo "$(checksum)  $file" >>"$kept/written.new"
  mv "$kept/written.new" "$kept/written"
  reload_units
}

restore_file() {
  : "${file?}" "${kept?}" "${run?}"
  local previous=$run$file
  # Otherwise the step has failed before it changed the file, for example on a full disk.
  [[ -e "$previous.written" ]] || return 0
  if [[ -e "$previous" ]]; then cp -p "$previous" "$file"; else rm -f "$file"; fi
  copy_other_checksums
  cat "$previous.written" >>"$kept/written.new"
  mv "$kept/written.new" "$kept/written"
  reload_units
}
