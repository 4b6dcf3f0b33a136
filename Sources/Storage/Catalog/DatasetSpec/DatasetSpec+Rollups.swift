internal import Base

extension DatasetSpec {
    /// What CREATE ROLLUP declared.
    public struct Rollup: Sendable, Hashable {
        public let sql: String
        /// The query's bound dimensions and measures, from which any worker can build it.
        public let definition: String

        public init(sql: String, definition: String) { (self.sql, self.definition) = (sql, definition) }
    }

    /// Nothing for a dataset without rollups, whose record keeps its text.
    var rollupMembers: [JSON.Member] {
        let members = rollups.sorted { $0.key < $1.key }.map { name, rollup in
            JSON.Member(name, ["sql": .string(rollup.sql), "definition": .string(rollup.definition)])
        }
        return members.isEmpty ? [] : [JSON.Member("rollups", .object(members))]
    }

    mutating func readRollups(_ json: JSON) {
        for member in json["rollups"]?.members ?? [] {
            guard let sql = member.value["sql"]?.string, let definition = member.value["definition"]?.string else {
                continue
            }
            rollups[member.name] = Rollup(sql: sql, definition: definition)
        }
    }
}
