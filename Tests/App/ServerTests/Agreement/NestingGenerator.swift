// Queries inside queries, each free to read the rows of all around it. Every relation has two small integers, x and y, so that any query fits any place
// and conditions are met often.
struct NestingGenerator {
    static let preparation = [
        "CREATE TABLE t (x int, y int); CREATE TABLE u (x int, y int); CREATE TABLE e (x int, y int); CREATE TABLE k (x int PRIMARY KEY, y int NOT NULL)",
        "INSERT INTO t VALUES (1, 1), (1, 2), (2, NULL), (NULL, 3), (3, 1), (1, 2)",
        "INSERT INTO u VALUES (0, 2), (2, 2), (2, 3), (NULL, NULL)",
        "INSERT INTO k VALUES (1, 2), (2, 2), (3, 0)",
    ]

    /// Of a statement, an integer, a boolean and a query. @ and # are new names of relations; a place with a 1 sees the first of them, one with a 2 both.
    private static let forms: [Character: [String]] = [
        "S": [
            "Q", "SELECT *, I1 AS v FROM t @", "SELECT *, B1 AS v FROM t @", "SELECT * FROM t @ WHERE B1", "SELECT * FROM t @, LATERAL (Q1) #",
            "SELECT * FROM t @ LEFT JOIN LATERAL (Q1) # ON true", "UPDATE t @ SET y = I1 WHERE B1", "DELETE FROM t @ WHERE B1 RETURNING *, I1 AS v",
            "MERGE INTO t @ USING k # ON @.y = #.x AND B2 WHEN MATCHED THEN UPDATE SET x = I2 WHEN NOT MATCHED THEN INSERT VALUES (#.x, #.y)",
        ],
        "I": [
            "(I + I)", "coalesce(I, I)", "CASE WHEN B THEN I ELSE I END", "(SELECT G1 FROM (Q) @)", "(SELECT G1 FROM T @ WHERE B1)", "(SELECT I WHERE B)",
            "(SELECT I1 FROM (Q) @ ORDER BY 1 LIMIT 1)", "(ARRAY(SELECT @.x FROM (Q) @ ORDER BY 1 DESC))[2]", "(SELECT G1 FROM T @ WHERE @.x = C HAVING G1 > I)",
        ],
        "B": [
            "I = I", "I IS NULL", "(B AND B)", "(B OR B)", "NOT (B)", "EXISTS (Q)", "NOT EXISTS (Q)", "I IN (SELECT @.x FROM (Q) @)", "(I, I) IN (Q)",
            "I NOT IN (SELECT @.y FROM (Q) @)", "(I, I) NOT IN (Q)", "I > ALL (SELECT @.x FROM (Q) @)", "I <> ANY (SELECT @.y FROM (Q) @)",
        ],
        "Q": [
            "SELECT I AS x, I AS y", "SELECT I1 AS x, I1 AS y FROM (Q) @", "SELECT * FROM (Q) @ WHERE B1", "SELECT * FROM (VALUES (I, I), (I, I)) @(x, y)",
            "SELECT DISTINCT I1 AS x, @.y FROM (Q) @", "SELECT DISTINCT ON (@.x) * FROM (Q) @ ORDER BY 1, 2 DESC",
            "SELECT @.x, G1 AS y FROM (Q) @ GROUP BY 1", "SELECT G1 AS x, I AS y FROM (Q) @", "SELECT @.x, G1 AS y FROM (Q) @ GROUP BY ROLLUP (@.x)",
            "SELECT max(@.x) AS x, 1 AS y FROM (Q) @ HAVING min(@.y) IS NULL",
            "SELECT @.x, rank() OVER (PARTITION BY @.x ORDER BY @.y)::int AS y FROM (Q) @", "SELECT @.x, sum(C1) OVER ()::int AS y FROM (Q) @",
            "SELECT * FROM (Q) @ ORDER BY 1, 2 LIMIT 2", "SELECT * FROM (Q) @ ORDER BY 2 DESC, 1 OFFSET 1", "SELECT * FROM (Q) @ ORDER BY 1, 2 LIMIT (SELECT 2)",
            "(Q) UNION (Q)", "(Q) UNION ALL (Q)", "(Q) EXCEPT (Q)", "(Q) EXCEPT ALL (Q)", "(Q) INTERSECT (Q)", "(Q) INTERSECT ALL (Q)",
            "SELECT @.x, #.y FROM (Q) @ JOIN (Q) # ON B2", "SELECT @.x, #.y FROM (Q) @ LEFT JOIN (Q) # ON B2",
            "SELECT @.x, #.y FROM (Q) @ RIGHT JOIN (Q) # ON @.y = #.x", "SELECT x, #.y FROM (Q) @ FULL JOIN (Q) # USING (x)",
            "SELECT @.x, #.y FROM (Q) @, LATERAL (Q1) #", "SELECT @.x, #.y FROM (Q) @ LEFT JOIN LATERAL (Q1) # ON B2",
            "SELECT @.x, #.y FROM (Q) @, generate_series(1, least(I1, 2)) #(y)", "SELECT @.x, unnest(ARRAY[I1, 1]) AS y FROM (Q) @",
            "WITH @ AS (Q) SELECT @.x, #.y FROM @ JOIN @ # ON @.y = #.x", "WITH @ AS (Q) SELECT * FROM @ WHERE x IN (SELECT y FROM @)",
            "WITH @ AS (Q) SELECT x, (SELECT count(*)::int FROM @ # WHERE #.y < @.y) AS y FROM @",
            "WITH @ AS (SELECT * FROM (Q) # ORDER BY 1, 2) SELECT * FROM @ LIMIT 2",
            "WITH RECURSIVE @ AS ((Q) UNION SELECT x + 1, I1 FROM @ WHERE x < 2) SELECT * FROM @",
        ],
    ]
    /// Also of an aggregate and a table. C is any column in sight, L one of the nearest relation.
    private static let leaves: [Character: [String]] = [
        "I": ["C", "C", "C", "1", "2", "NULL::int"],
        "B": ["L = C", "L < C", "L <> C", "C > 1", "L IS NULL", "(L BETWEEN C AND C)"],
        "Q": ["SELECT * FROM T", "SELECT * FROM T @ WHERE @.x = C", "SELECT * FROM T @ WHERE @.y < C", "SELECT * FROM T @ WHERE B1 AND B1"],
        "G": ["count(*)::int", "max(L)", "sum(L + C)::int", "count(DISTINCT L)::int", "coalesce(min(L), 0)", "regr_count(L, L)::int"],
        "T": ["t", "t", "u", "u", "k", "e"],
    ]

    private var random: SeededRandom
    private var names = 0

    init(seed: UInt64) { random = SeededRandom(seed: seed) }

    mutating func next() -> GeneratedStatement {
        names = 0
        let sql = text("S", seeing: [], size: 2 + random.below(4))
        return GeneratedStatement(sql: sql, changes: ["UPDATE", "DELETE", "MERGE"].contains(where: sql.hasPrefix) ? "t" : nil)
    }

    /// `size` is the number of forms in it.
    private mutating func text(_ kind: Character, seeing relations: [String], size: Int) -> String {
        guard let choices = (size > 0 ? Self.forms : Self.leaves)[kind] else {
            return relations.last.map { (kind == "L" ? $0 : random.pick(relations)) + random.pick([".x", ".y"]) } ?? "2"
        }
        names += 2
        let own = ["r\(names)", "r\(names + 1)"]
        let form = random.pick(choices).replacing("@", with: own[0]).replacing("#", with: own[1])
        let place = /\b([IBQGTCL])([12]?)\b/.wordBoundaryKind(.simple)
        let open = form.matches(of: place).filter { "IBQ".contains($0.1) }.map(\.range)
        let growing = (0..<max(size - 1, 0)).map { _ in random.pick(open) }
        return form.replacing(place) { match in
            text(Character(String(match.1)), seeing: relations + own.prefix(Int(match.2) ?? 0), size: growing.count { $0 == match.range })
        }
    }
}
