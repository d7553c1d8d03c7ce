-- What each revision has changed, by application: src/store/state/apply/change_log.h. A row stands for releases with
-- consecutive ids in one application, or for a change of one gray release. The nodes do not compare these rows: those
-- from before this step have fewer details.
CREATE TABLE change_log (
  revision INTEGER NOT NULL,
  part INTEGER NOT NULL,            -- the order within the revision
  environment TEXT NOT NULL,
  application TEXT NOT NULL,
  time INTEGER NOT NULL,
  author TEXT NOT NULL,
  action TEXT NOT NULL,             -- as in the audit log
  emergency TEXT NOT NULL,
  change_request INTEGER NOT NULL,
  first_id INTEGER NOT NULL,        -- release.id; 0: no release was made
  configs INTEGER NOT NULL,
  gray_key TEXT NOT NULL,           -- the config, if no release was made
  gray_name TEXT NOT NULL,
  gray_share INTEGER NOT NULL,
  comment TEXT NOT NULL,
  PRIMARY KEY (revision, part)
) STRICT, WITHOUT ROWID;

INSERT INTO change_log
SELECT revision, min(id), environment, application, time, author,
       CASE WHEN author = 'restore' THEN 'config.restore' WHEN count(rolled_back_from) > 0 THEN 'config.rollback'
            WHEN min(deleted) THEN 'config.delete' ELSE 'config.publish' END,
       emergency, change_request, min(id), count(*), '', '', 0, comment
FROM (SELECT *, id - row_number() OVER (PARTITION BY revision, environment, application ORDER BY id) AS run
      FROM (SELECT *, substr(rest, 1, instr(rest, '/') - 1) AS application
            FROM (SELECT r.id, r.revision, r.time, r.author, r.comment, r.emergency, r.change_request, r.deleted,
                         r.rolled_back_from, substr(c.key, 1, instr(c.key, '/') - 1) AS environment,
                         substr(c.key, instr(c.key, '/') + 1) AS rest
                  FROM release r JOIN config c ON c.number = r.config)))
GROUP BY revision, environment, application, run;

CREATE INDEX change_log_of_application ON change_log (environment, application, revision);
CREATE INDEX change_log_emergencies ON change_log (revision) WHERE emergency <> '';
CREATE INDEX change_log_of_gray ON change_log (revision) WHERE first_id = 0;
