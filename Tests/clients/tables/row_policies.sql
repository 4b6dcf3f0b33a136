-- The compatibility of row policies: 60 statements that must have PostgreSQL 15's outcome. The list is closed.
-- They run in order. Each line is `role: statement`; those of `setup` run as the administrator and are not counted.
setup: CREATE ROLE editors; CREATE USER ana PASSWORD 'p'; CREATE USER bob PASSWORD 'p'; CREATE USER olga PASSWORD 'p'; GRANT editors TO bob; GRANT ALL ON SCHEMA public TO PUBLIC
setup: CREATE TABLE docs (id int PRIMARY KEY, author text NOT NULL DEFAULT current_user, team text, body text, level int DEFAULT 0)
setup: INSERT INTO docs VALUES (1, 'ana', 'red', '10', 0), (2, 'ana', 'red', '20', 5), (3, 'bob', 'red', '30', 0), (4, 'bob', 'blue', 'secret', 0), (5, 'olga', 'green', '50', 0), (6, 'ana', NULL, '60', 9)
setup: CREATE TABLE members (name text, team text); INSERT INTO members VALUES ('ana', 'red'), ('bob', 'blue')
setup: CREATE TABLE notes (id int PRIMARY KEY, doc int REFERENCES docs ON DELETE CASCADE, author text); INSERT INTO notes VALUES (1, 1, 'bob'), (2, 3, 'ana')
setup: CREATE TABLE inbox (id int, author text, seen boolean); INSERT INTO inbox VALUES (1, 'ana', false), (2, 'bob', false)
setup: GRANT ALL ON docs, members, notes, inbox TO PUBLIC; ALTER TABLE docs OWNER TO olga
setup: CREATE VIEW all_docs AS SELECT id FROM docs; CREATE VIEW bobs_docs AS SELECT id FROM docs; ALTER VIEW bobs_docs OWNER TO bob; GRANT SELECT ON all_docs, bobs_docs TO PUBLIC
setup: CREATE FUNCTION count_docs() RETURNS bigint LANGUAGE sql STABLE AS 'SELECT count(*) FROM public.docs'
setup: CREATE FUNCTION count_all_docs() RETURNS bigint LANGUAGE sql STABLE SECURITY DEFINER AS 'SELECT count(*) FROM public.docs'

-- Definitions
ana: CREATE POLICY mine ON docs USING (true)
olga: CREATE POLICY own ON docs USING (author = current_user)
olga: CREATE POLICY own ON docs USING (true)
olga: CREATE POLICY wrong ON docs FOR INSERT USING (true)
olga: CREATE POLICY wrong ON docs FOR SELECT USING (true) WITH CHECK (true)
olga: CREATE POLICY wrong ON docs USING (level)
ana: SELECT count(*) FROM docs
olga: ALTER TABLE docs ENABLE ROW LEVEL SECURITY

-- SELECT
ana: SELECT id FROM docs ORDER BY id
ana: SELECT id, body FROM docs WHERE id = 4
ana: SELECT id FROM docs WHERE body::int > 10 ORDER BY id
ana: SELECT n.id, d.body FROM notes n LEFT JOIN docs d ON d.id = n.doc ORDER BY n.id
olga: SELECT count(*), max(body) FROM docs
olga: CREATE POLICY team ON docs FOR SELECT USING (team IN (SELECT m.team FROM members m WHERE m.name = current_user))
olga: CREATE POLICY cleared ON docs AS RESTRICTIVE TO ana USING (level < 9)
ana: COPY (SELECT id, author FROM docs ORDER BY id) TO STDOUT
ana: SELECT id FROM docs ORDER BY id FOR UPDATE
ana: SELECT (SELECT count(*) FROM all_docs), (SELECT count(*) FROM bobs_docs), count_docs(), count_all_docs()

-- INSERT
ana: INSERT INTO docs (id, team, body) VALUES (10, 'red', '100') RETURNING id, author
ana: INSERT INTO docs VALUES (11, 'ana', 'red', '110', 0), (12, 'bob', 'red', '120', 0)
ana: INSERT INTO docs VALUES (11, 'ana', 'red', '110', 9)
ana: INSERT INTO docs VALUES (4, 'ana', 'red', 'taken', 0)
ana: INSERT INTO docs SELECT id + 20, author, team, body, level FROM docs WHERE author = 'ana'

-- UPDATE and DELETE
ana: UPDATE docs SET body = 'mine' WHERE id = 3
ana: UPDATE docs SET level = level + 1 WHERE id < 10 RETURNING id, level
ana: UPDATE docs SET author = 'bob' WHERE id = 1
ana: UPDATE docs d SET body = o.body FROM docs o WHERE o.id = d.id + 1 AND d.id < 10
ana: DELETE FROM docs WHERE id IN (3, 4, 6, 21) RETURNING id
olga: CREATE POLICY edit ON docs FOR UPDATE TO editors USING (team = 'red') WITH CHECK (level < 7)
bob: UPDATE docs SET level = 1 WHERE team = 'red'
ana: WITH gone AS (DELETE FROM docs WHERE id > 20 OR id = 5 RETURNING id) SELECT count(*) FROM gone

-- ON CONFLICT
ana: INSERT INTO docs (id, body) VALUES (4, 'x') ON CONFLICT DO NOTHING
ana: INSERT INTO docs (id, body) VALUES (1, '11'), (13, '130') ON CONFLICT (id) DO UPDATE SET body = excluded.body RETURNING id, body
ana: INSERT INTO docs (id, body) VALUES (3, 'x') ON CONFLICT (id) DO UPDATE SET author = 'ana'
ana: INSERT INTO docs (id, body) VALUES (1, 'x') ON CONFLICT (id) DO UPDATE SET author = 'bob'

-- MERGE
ana: MERGE INTO docs d USING (VALUES (2, '22'), (14, '140')) s (id, body) ON d.id = s.id WHEN MATCHED THEN UPDATE SET body = s.body WHEN NOT MATCHED THEN INSERT (id, body) VALUES (s.id, s.body)
ana: MERGE INTO docs d USING (VALUES (3)) s (id) ON d.id = s.id WHEN MATCHED THEN UPDATE SET author = 'ana'
ana: MERGE INTO docs d USING (VALUES (3)) s (id) ON d.id = s.id WHEN MATCHED THEN DELETE
ana: MERGE INTO docs d USING (VALUES (4), (14)) s (id) ON d.id = s.id WHEN MATCHED THEN DELETE
ana: MERGE INTO docs d USING (VALUES (15)) s (id) ON d.id = s.id WHEN NOT MATCHED THEN INSERT (id, author) VALUES (s.id, 'bob')

-- Writing without reading
setup: ALTER TABLE inbox ENABLE ROW LEVEL SECURITY; CREATE POLICY post ON inbox FOR INSERT WITH CHECK (NOT seen); CREATE POLICY mark ON inbox FOR UPDATE USING (author = current_user)
ana: INSERT INTO inbox VALUES (3, 'ana', false)
ana: INSERT INTO inbox VALUES (4, 'ana', false) RETURNING id
ana: UPDATE inbox SET seen = true
ana: UPDATE inbox SET seen = false WHERE id = 1
ana: DELETE FROM inbox

-- Foreign keys see all rows. Checks follow BEFORE triggers.
setup: ALTER TABLE notes ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON notes USING (author = current_user)
setup: CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.author := CASE WHEN NEW.id < 10 THEN current_user ELSE ''bob'' END; RETURN NEW; END'
setup: CREATE TRIGGER stamp BEFORE INSERT ON notes FOR EACH ROW EXECUTE FUNCTION stamp()
ana: INSERT INTO notes VALUES (3, 4, 'nobody')
ana: INSERT INTO notes VALUES (10, 2, 'ana')
ana: DELETE FROM docs WHERE id = 1

-- Changing policies
olga: ALTER TABLE docs FORCE ROW LEVEL SECURITY
olga: SELECT id FROM docs ORDER BY id
olga: ALTER TABLE docs ADD CONSTRAINT low CHECK (level < 9)
olga: ALTER TABLE docs RENAME COLUMN author TO writer
olga: ALTER TABLE docs DROP COLUMN team
olga: ALTER POLICY cleared ON docs TO PUBLIC USING (level < 1)
olga: DROP POLICY team ON docs
ana: SELECT id FROM docs ORDER BY id
admin: SELECT tablename::text, policyname::text, permissive, roles::text, cmd, qual IS NULL, with_check IS NULL FROM pg_policies ORDER BY 1, 2
ana: SET row_security = off; SELECT count(*) FROM docs
olga: ALTER TABLE docs DISABLE ROW LEVEL SECURITY
ana: SELECT count(*) FROM docs
