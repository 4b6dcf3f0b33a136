// Expressions without brackets of their own, over columns whose names are keywords to the engine: only the grammar says what belongs together. Some are
// no valid SQL for that reason.
struct GrammarGenerator {
    static let preparation = [
        "SET TimeZone = 'UTC'",
        "CREATE TABLE t (i int, k int, s text, u text, b bool, a int[], j jsonb, d date, name text, value int, at int, by int, show text, semi int)",
        #"INSERT INTO t VALUES (1, 2, 'ab', 'a', true, '{1,2}', '{"a": [1, 2]}', '2024-01-01', 'n', 3, 1, 2, 'a_', 4)"#,
        #"INSERT INTO t VALUES (3, 1, 'a_c', '_', false, '{3}', '[1, "a"]', '2024-03-01', 'a', 2, 2, 1, 'b', 1)"#,
    ]

    /// Of an integer, a string, a boolean, a jsonb and an array.
    private static let forms: [Character: [String]] = [
        "I": [
            "I + I", "I - I", "I * I", "I % 7", "- I", "+ I", "~ I", "@ I", "I & I", "I # I", "I << 1", "I OPERATOR(pg_catalog.+) I", "I OPERATOR(pg_catalog.*) I",
            "length(S)", "pg_catalog.length(S)", "CASE WHEN B THEN I ELSE I END", "(I)", "a[I]", "I::int", "CAST(I AS pg_catalog.int4)", "position(S in S)", "(SELECT I)",
            "(SELECT I name)", "(I ^ I)::int", "extract(day from d + I)::int", "coalesce(I, I)", "int '3'", "cardinality(A)", "I*-I", "I+-I", "(A)[I]",
            "(SELECT max(g) FROM generate_series(1, least(I,3)) g)", "(SELECT count(*) FROM unnest(A) x WHERE B)::int", "(VALUES (I))", "I | I",
        ],
        "S": [
            "upper(S)", "(S)", "S COLLATE \"C\"", "J ->> I", "J ->> S", "J #>> '{a}'", "substring(S from I)", "substring(S for 2)", "trim(both S from S)",
            "trim(leading from S)", "overlay(S placing S from 1)", "CASE I WHEN I THEN S ELSE S END", "S::varchar(2)", "I::text", "text 'a'", "varchar(1) 'ab'",
            "current_user::text", "substring(S similar S escape '#')", "CAST(S AS national character varying(2))", "nullif(S, S)", "current_setting('TimeZone')",
            "S || S", "S || I",
        ],
        "B": [
            "I = I", "I < I", "S = S", "B AND B", "B OR B", "NOT B", "(B)", "B = B", "I IS NULL", "S ISNULL", "B IS TRUE", "B IS NOT UNKNOWN", "I IS DISTINCT FROM I",
            "B IS NOT DISTINCT FROM B", "I BETWEEN I AND I", "I NOT BETWEEN SYMMETRIC I AND I", "S BETWEEN ASYMMETRIC S AND S", "S LIKE S", "S NOT ILIKE S",
            "S LIKE S ESCAPE '_'", "S ~ S", "S !~* S", "S ~~ S", "S OPERATOR(pg_catalog.~) S", "S SIMILAR TO S", "S NOT SIMILAR TO S ESCAPE '#'",
            "S LIKE ANY (ARRAY[S, S])", "I = ANY (A)", "I <> ALL (A)", "I IN (I, I)", "I NOT IN (SELECT I)", "J ? S", "J @> J", "A && A", "EXISTS (SELECT WHERE B)",
            "S ^@ S", "(I, S) < (I, S)", "I<-I", "I != I",
        ],
        "J": ["J -> I", "J -> S", "J || J", "(J)", "to_jsonb(I)", "J #> '{a}'", "J - S"],
        "A": ["A || I", "A || A", "ARRAY[I, I]", "a[I:I]", "(A)", "ARRAY(SELECT I)"],
    ]
    private static let leaves: [Character: [String]] = [
        "I": ["i", "k", "1", "2", "t.i", "value", "at", "by", "semi"],
        "S": ["s", "u", "name", "show", "'a'", "'a%'", "'a\\_%'", "E'a\\\\_'", "$$b$$"],
        "B": ["b", "true", "false"],
        "J": ["j"],
        "A": ["a", "t.a", "'{1,3}'::int[]"],
    ]

    var random: SeededRandom

    mutating func next() -> String {
        "SELECT \(expression(random.pick(Array("BBBIS")), depth: 2))\(random.pick(["", "", " version", ", current_user", ", generate_series(1, 1)"])) FROM t"
    }

    private mutating func expression(_ kind: Character, depth: Int) -> String {
        guard depth > 0, random.chance(80) else { return random.pick(Self.leaves[kind] ?? []) }
        return random.pick(Self.forms[kind] ?? []).replacing(/\b[ISBJA]\b/.wordBoundaryKind(.simple)) { expression(Character(String($0.output)), depth: depth - 1) }
    }
}
