-- The version of the commands that the group may use: src/state/command_version.h.
ALTER TABLE position ADD COLUMN version INTEGER NOT NULL DEFAULT 1;
