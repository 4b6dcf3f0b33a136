internal import Base

extension Report {
    package var json: String {
        let outcomes: [JSON.Member] = counts.map { JSON.Member($0.rawValue, .integer(Int64($1))) }
        let skips: [JSON.Member] = SkipReason.allCases.compactMap { reason in
            skipped[reason].map { JSON.Member(reason.rawValue, .integer(Int64($0))) }
        }
        let all: JSON = [
            "input": .string(input), "format": .string(format.rawValue), "postgres": .string(postgres),
            "leibrix": .string(leibrix), "outcomes": .object(outcomes), "skipped": .object(skips),
            "notes": .list(notes), "shapes": .array(shapes.filter(\.isQuery).map(Self.json)),
            "other_shapes": .array(shapes.filter { !$0.isQuery }.map(Self.json)),
        ]
        return all.text(indent: true)
    }

    private static func json(_ shape: ShapeResult) -> JSON {
        func times(_ timing: Timing?) -> JSON {
            timing.map { ["postgres": .number($0.postgresMS), "leibrix": .number($0.leibrixMS)] } ?? .null
        }
        let row: JSON? = shape.finding.row.map { row -> JSON in
            [
                "number": .integer(Int64(row.number)), "columns": .list(row.names), "postgres": .list(row.postgres),
                "leibrix": .list(row.leibrix),
            ]
        }
        return [
            "number": .integer(Int64(shape.number)), "outcome": .string(shape.finding.outcome.rawValue),
            "query": .string(shape.sample.sql), "parameters": .list(shape.sample.parameters),
            "settings": .list(shape.sample.setup), "calls": .integer(Int64(shape.calls)),
            "samples": .integer(Int64(shape.samples)), "explanation": .optional(shape.finding.explanation),
            "cure": .optional(shape.finding.cure), "row": row ?? .null, "first_ms": times(shape.first),
            "learned_ms": times(shape.learned),
        ]
    }
}

extension JSON {
    fileprivate static func list(_ texts: [String?]?) -> JSON { texts.map { .array($0.map(JSON.optional)) } ?? .null }
}
