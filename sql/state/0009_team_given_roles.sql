-- The team that gave the role to its member. The role ends with that membership. '': no team did.
ALTER TABLE role_grant ADD COLUMN given_by TEXT NOT NULL DEFAULT '';
