-- Changes replace change requests and gray releases. Releases that version 1 has archived keep the number of their
-- change request, which its first change has too, or 0.
ALTER TABLE release RENAME COLUMN change_request TO change;

-- The edits that instances have read, but whose change was stopped. `revision` is the commit from which they could.
-- The contents of the gray releases of version 1 stay, with the change 0, unless they are releases too.
DELETE FROM gray_content WHERE status = 'promoted';
ALTER TABLE gray_content RENAME TO stopped_edit;
ALTER TABLE stopped_edit DROP CONSTRAINT gray_content_pkey;
ALTER TABLE stopped_edit DROP COLUMN status;
ALTER TABLE stopped_edit RENAME COLUMN change_request TO change;
UPDATE stopped_edit SET change = 0;
ALTER TABLE stopped_edit ADD COLUMN deleted boolean NOT NULL DEFAULT false;
ALTER TABLE stopped_edit ADD PRIMARY KEY (key, change, revision);
