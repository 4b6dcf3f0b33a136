internal import Platform

/// What a server builds from its datasets by itself, as a client can observe it.
package enum DerivedData {
    /// One row: the bytes of rollups, indexes, ids and caches.
    package static let bytesQuery =
        "SELECT sum(value) FROM leibrix.metrics WHERE name ~ '^leibrix_(rollup|[a-z_]*(cache|index|ids?))_bytes$'"

    /// Waits until nothing has been built for `quietMS`, by default longer than the server pauses between two choices.
    package static func waitUntilBuilt<Failure>(
        quietMS: Int = 3_000, _ rows: (String) throws(Failure) -> [[String?]]
    ) throws(Failure) {
        var (known, unchangedMS) = ([[String?]](), 0)
        while unchangedMS < quietMS {
            Pause.milliseconds(200)
            let rollups = try rows("SELECT name, state FROM leibrix.rollups ORDER BY name")
            let states = rollups + (try rows("SELECT id, state FROM leibrix.stored_subqueries ORDER BY id"))
            let now = states + (try rows(bytesQuery))
            unchangedMS = now == known && !states.contains { $0[1] == "BUILDING" } ? unchangedMS + 200 : 0
            known = now
        }
    }
}
