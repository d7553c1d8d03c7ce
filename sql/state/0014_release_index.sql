-- A rollback finds the changes that it undoes in the index alone. In the table, each release is on another page.
DROP INDEX release_of_config;
CREATE INDEX release_of_config ON release (config, version, id, change);
