#!/bin/bash
# Writes $content to $file, detects manual changes, and keeps the previous version.
#
#   $state_dir/written     the checksums of all files as they were written, in the format of sha256sum
#   $run_dir/FILE          the file before this run, if it existed
#   $run_dir/FILE.written  its line of $state_dir/written before this run; as soon as this exists, the step can be undone
source common.sh

# Prints the line of the file in $state_dir/written. Fails if no deployment has written it.
written_checksum() {
  : "${file?}" "${state_dir?}"
  grep -s "  $file\$" "$state_dir/written"
}

# Begins $state_dir/written.new with the lines of all other files.
copy_other_checksums() {
  # Status 1 of grep: no lines are left. Other errors, such as a full disk, must not be ignored.
  grep -v "  $file\$" "$state_dir/written" >"$state_dir/written.new" || (($? == 1))
}

checksum() {
  : "${content?}"
  printf %s "$content" | sha256sum | cut -d' ' -f1
}

# Starts no process, because a plan compares hundreds of files. `read` succeeds only if it finds a NUL byte.
has_content() {
  local actual_content
  ! IFS= read -r -d '' actual_content <"$file" && [[ "$actual_content" == "$content" ]]
}

reload_units() {
  if [[ "$file" == /etc/systemd/* ]]; then systemctl daemon-reload; fi
}

# For a file that its program changes itself.
check_created() {
  : "${file?}" "${state_dir?}"
  written_checksum >/dev/null || pending will_be_created_once
}

# Prints the differences. $masks: a script for sed that hides secrets. $drift_status: the exit status if
# the file differs both from the version that was written last and from the new one.
check_file() {
  : "${file?}" "${content?}" "${mode?}" "${owner?}" "${masks?}" "${state_dir?}" "${drift_status?}"
  [[ -f "$file" ]] || pending file_is_new
  if has_content && [[ "$(stat -c '%a %U' "$file")" == "$mode $owner" ]]; then return 0; fi
  local status=1
  if written_checksum >/dev/null && ! written_checksum | sha256sum -c --status 2>/dev/null; then
    say file_was_changed_by_hand
    status=$drift_status
  fi
  diff -u -L "$file, current" -L "$file, new" <(sed -e "$masks" "$file") <(printf %s "$content" | sed -e "$masks") || true
  exit "$status"
}

back_up_file() {
  : "${run_dir?}"
  local previous=$run_dir$file
  install -d -m 0700 "$state_dir" "${previous%/*}"
  touch "$state_dir/written"
  if [[ -e "$file" && ! -e "$previous" ]]; then
    cp -p "$file" "$previous.part"
    mv "$previous.part" "$previous"
  fi
  [[ -e "$previous.written" ]] || written_checksum >"$previous.written" || [[ -e "$previous.written" ]]
}

# $validator: a command that checks the file $temp_file, or empty. $writer: the unit that writes the file when it stops, or
# empty.
write_file() {
  : "${file?}" "${temp_file?}" "${content?}" "${mode?}" "${owner?}" "${validator?}" "${writer?}" "${state_dir?}" "${run_dir?}"
  local output
  [[ -d "${file%/*}" ]] || install -d -m 0755 "${file%/*}"
  back_up_file
  (
    umask 077
    printf %s "$content" >"$temp_file"
  )
  chown "$owner:$owner" "$temp_file"
  chmod "$mode" "$temp_file"
  if ! output=$(eval "$validator" 2>&1); then
    rm -f "$temp_file"
    die file_validation_failed output="$output"
  fi
  [[ -z "$writer" ]] || systemctl stop "$writer" 2>/dev/null || true
  mv "$temp_file" "$file"
  copy_other_checksums
  echo "$(checksum)  $file" >>"$state_dir/written.new"
  mv "$state_dir/written.new" "$state_dir/written"
  reload_units
}

restore_file() {
  : "${file?}" "${state_dir?}" "${run_dir?}"
  local previous=$run_dir$file
  # Otherwise the step has failed before it changed the file, for example on a full disk.
  [[ -e "$previous.written" ]] || return 0
  if [[ -e "$previous" ]]; then cp -p "$previous" "$file"; else rm -f "$file"; fi
  copy_other_checksums
  cat "$previous.written" >>"$state_dir/written.new"
  mv "$state_dir/written.new" "$state_dir/written"
  reload_units
}
