// Counts the rows that violate a dataset's checks, in a loader.
internal import Base
internal import Catalog
internal import DuckDBKit
internal import ProcessLink
internal import RefreshRules

struct RowChecks {
    let spec: DatasetSpec
    let columns: [ColumnDefinition]
    let service: LoaderService

    /// Checks run beside credentials, and their verdicts are kept with the epochs. So they have the rules of a WHERE.
    func requireValid(_ connection: Connection) throws(LeibrixError) {
        for check in spec.quality.checks {
            try RowFilter(columns: columns, subject: "check \"\(check.name)\"").check(check.condition, connection)
        }
    }

    /// Of a load. The files that it keeps are read only for the checks that they have not passed yet.
    func violation(written: [String], kept: [String], passed: [String]) throws(LeibrixError) -> LeibrixError? {
        let checks: [DatasetCheck] = spec.quality.checks
        let added: [DatasetCheck] = checks.filter { !passed.contains($0.condition) }
        if let found = try violation(of: added, inSegments: written + kept) { return found }
        return try violation(of: checks.filter { passed.contains($0.condition) }, inSegments: written)
    }

    func violation(atSourceOf plan: LoadPlan, _ connection: Connection) throws(LeibrixError) -> LeibrixError? {
        try violation(
            CheckQuery(spec.quality.checks, of: spec.wholeName), in: plan.unshardedRelation(of: spec), connection)
    }

    private func violation(of checks: [DatasetCheck], inSegments paths: [String]) throws(LeibrixError) -> LeibrixError?
    {
        guard !checks.isEmpty, !paths.isEmpty else { return nil }
        let query = CheckQuery(checks, of: spec.wholeName)
        return try service.segments.withRows(of: paths, columns: columns, threads: service.configuration.loaderThreads)
        {
            (connection) throws(LeibrixError) in
            service.begin(connection)
            do throws(LeibrixError) { return try violation(query, in: SegmentReader.relation, connection) } catch {
                // Class 22 is that of errors in the data.
                guard error.sqlState.hasPrefix("22") else { throw error }
                return query.violation(causedBy: error)
            }
        }
    }

    private func violation(_ query: CheckQuery, in relation: String, _ connection: Connection) throws(LeibrixError)
        -> LeibrixError?
    {
        query.violation(counts: try connection.rows(query.sql(over: relation)).joined().map { $0.int64 ?? 0 })
    }
}

extension LoaderService {
    /// For ALTER DATASET. Without `segments`, the source's newest snapshot is read.
    func checkRows(_ request: JSON) throws(LeibrixError) -> JSON {
        guard let record = request["dataset"].flatMap({ DatasetRecord(json: $0) }) else { throw Self.unknown(request) }
        guard let paths = request["segments"]?.names else {
            return try violationAtSource(of: record, request) { (plan, connection) throws(LeibrixError) in
                let checks = RowChecks(spec: record.spec, columns: plan.columns, service: self)
                try checks.requireValid(connection)
                return try checks.violation(atSourceOf: plan, connection)
            }
        }
        let checks = RowChecks(spec: record.spec, columns: record.columns, service: self)
        try checks.requireValid(database.connect(tenant: record.spec.tenant, isOwn: false))
        return ["violation": try checks.violation(written: paths, kept: [], passed: [])?.asMessage ?? .null]
    }
}
