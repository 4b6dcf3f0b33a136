// A workload of benchmarks/applications, as Generators/export_workload.py writes it.

struct Workload: Decodable {
    struct Relation: Decodable {
        let name: String
        let sql: String
        let time: String?
    }

    struct Spelling: Decodable {
        let name: String
        let sql: String
        let views: [Relation]
    }

    struct Statement: Decodable {
        let name: String
        let sql: String
        let spellings: [Spelling]
    }

    let intermediates: [String]
    let datasets: [Relation]
    let views: [Relation]
    /// Conditions by dataset.
    let policies: [String: String]
    let statements: [Statement]
}

extension Workload {
    func publish(to instance: Instance) throws {
        for statement in intermediates { try instance.stage(statement) }
        for dataset in datasets {
            let epochRows = dataset.time == nil ? 100_000 : 1_000
            try instance.publish(dataset: dataset.name, timeColumn: dataset.time, epochRows: epochRows, dataset.sql)
        }
        for view in views + statements.flatMap(\.spellings).flatMap(\.views) {
            try instance.publish(view: view.name, view.sql)
        }
    }
}
