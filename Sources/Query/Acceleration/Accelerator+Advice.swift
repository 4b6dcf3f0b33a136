// What was learned about a dataset, in a form that another process with the same dataset can adopt.
package import Base
package import DuckDBKit
internal import Platform
internal import ScanKernels

/// An automatic rollup or index.
package struct Advice: Sendable {
    fileprivate enum Subject {
        case rollup(RollupDefinition)
        case index(signature: String, column: String)
    }

    /// Identifies it within its dataset.
    package let key: String
    package let hits: Int
    fileprivate let subject: Subject

    package var isRollup: Bool { if case .rollup = subject { true } else { false } }

    package var json: JSON {
        switch subject {
        case .rollup(let definition): ["engine": .string(Database.version), "rollup": definition.json]
        case .index(let signature, let column):
            ["engine": .string(Database.version), "index": .string(signature), "column": .string(column)]
        }
    }
}

extension Accelerator {
    package func advice(dataset id: String) -> [Advice] {
        guard let dataset = dataset(id) else { return [] }
        let rollups = dataset.state.withLock { $0.rollups }.filter {
            !$0.isDeclared && $0.isUsable && !$0.parts.isEmpty
        }.map {
            Advice(key: $0.name, hits: $0.usage.counts.withLock { $0.hits }, subject: .rollup($0.definition))
        }
        let indexes = dataset.kernels.indexes.filter(\.isLearned).map {
            Advice(key: $0.signature, hits: $0.hits, subject: .index(signature: $0.signature, column: $0.column))
        }
        return rollups + indexes
    }

    /// By the table's name, since its id lasts for one process.
    package func tableIndexes(tenant: String) -> [String: [JSON]] {
        let own: [DatasetStatus] = tables.withLock { $0.values.map(\.status) }.filter { $0.tenant == tenant }
        let indexes: [(String, [JSON])] = own.map { table in
            (table.name, advice(dataset: table.id).map(\.json).filter { $0["index"]?.string != nil })
        }
        return Dictionary(indexes, uniquingKeysWith: +)
    }

    /// After `follow`.
    package func adopt(tableIndexes: [String: [JSON]], for aggregate: EpochAggregate) {
        guard let name = tables.withLock({ $0[aggregate.dataset]?.status.name }) else { return }
        _ = adopt(tableIndexes[name] ?? [], dataset: aggregate.dataset)
    }

    /// Takes another process's advice as if this one had stored it before a restart. False for an unknown dataset.
    package func adopt(_ advice: [JSON], dataset id: String) -> Bool {
        guard let dataset = dataset(id) else { return false }
        let indexed = dataset.kernels.indexSignatures
        // Signatures and stored expressions are those of one DuckDB.
        for item in advice where item["engine"]?.string == Database.version {
            if let signature = item["index"]?.string, let column = item["column"]?.string {
                if !indexed.contains(signature) { dataset.kernels.restoreIndex(signature: signature, column: column) }
            } else if learns, let definition = item["rollup"].flatMap(RollupDefinition.init(json:)) {
                dataset.state.withLock { state in
                    guard state.suggested.count < AccelerationLimits.automaticRollupsMax else { return }
                    state.suggested.insert(definition)
                }
            }
        }
        return true
    }
}
