// The stored form of a definition: docs/contributing/formats/rollups.md.
package import Base
internal import ColumnStore
package import DuckDBKit

extension RollupTerm {
    fileprivate var json: JSON {
        ["signature": .string(signature), "label": .string(label), "stored": .string(stored)]
    }

    fileprivate init?(json: JSON) {
        guard let signature = json["signature"]?.string, let stored = json["stored"]?.string else { return nil }
        self.init(signature: signature, label: json["label"]?.string ?? "", stored: stored)
    }
}

extension RollupDefinition {
    var json: JSON {
        [
            "settings": .string(settings), "time": time?.column.json ?? .null, "bucket": .optional(time?.bucket),
            "day": .optional(time?.ticksPerDay), "dimensions": .array(dimensions.sorted().map(\.json)),
            "measures": .array(measures.sorted().map(\.json)),
        ]
    }

    init?(json: JSON) {
        guard let settings = json["settings"]?.string else { return nil }
        self.init(settings: settings)
        dimensions = Set(json["dimensions"]?.array?.compactMap(RollupTerm.init(json:)) ?? [])
        measures = Set(json["measures"]?.array?.compactMap(RollupTerm.init(json:)) ?? [])
        if let column = json["time"].flatMap(RollupTerm.init(json:)) {
            guard let bucket = json["bucket"]?.integer, let day = json["day"]?.integer,
                (1...max(day, 1)).contains(bucket)
            else { return nil }
            time = Time(column: column, bucket: bucket, ticksPerDay: day)
        }
    }

    /// The same in every process.
    var digest: String { stableDigest([settings, "\(time?.bucket ?? 0)"] + terms.map(\.signature)) }

    var shownDimensions: String {
        let buckets = time.map { time in
            let perDay = time.ticksPerDay / time.bucket
            let unit = [1: "day", 24: "hour", 1_440: "minute"][perDay] ?? "\(86_400 / max(perDay, 1)) seconds"
            return [time.bucket == 1 ? time.column.label : "\(time.column.label) by \(unit)"]
        }
        return ((buckets ?? []) + dimensions.map(\.label).sorted()).joined(separator: ", ")
    }
}

package func stableHash(_ parts: [String]) -> UInt64 {
    let bytes = Array(parts.joined(separator: "\u{0}").utf8)
    return Checksum.xxh3(bytes.span)
}

/// A file name for some texts.
package func stableDigest(_ parts: [String]) -> String { String(stableHash(parts), radix: 16) }

extension QueryFacts {
    /// The stored definition of the rollup that this query declares. Throws `notSupported` with what is in the way.
    package func rollupDefinition() throws(LeibrixError) -> String {
        func refusal(_ reason: String, _ hint: String) -> LeibrixError {
            LeibrixError(.notSupported, "this query cannot define a rollup: \(reason)", hint: hint)
        }
        guard relations.count == 1, aggregates.count <= 1, aggregates.first?.hasJoins != true else {
            throw refusal(
                "it has a join or a subquery", "Group by the join key: queries that join on it use the rollup.")
        }
        guard let aggregate = aggregates.first, volatility == .immutable else {
            let reason = volatility == .immutable ? declined ?? "it has no aggregate" : "its answer changes by itself"
            throw refusal(
                reason, "Write SELECT dimensions, and sum, count, avg, min or max, FROM the dataset GROUP BY ….")
        }
        guard aggregate.range == nil, !aggregate.terms.contains(where: { $0.role == .filter }) else {
            throw refusal("it has a filter", "Group by what queries filter by.")
        }
        guard let need = RollupNeed(aggregate, isComplete: true) else {
            throw refusal(
                "it has a large distinct count, a cast between text and time, or too many terms",
                "A rollup has at most \(AccelerationLimits.dimensionsMax) dimensions and "
                    + "\(AccelerationLimits.measuresMax) sums, counts and extremes.")
        }
        return need.definition.json.text()
    }
}
