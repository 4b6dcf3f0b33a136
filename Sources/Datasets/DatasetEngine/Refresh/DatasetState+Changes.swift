// Reasons for a load while the source's mark stays the same.
internal import Base
internal import Catalog

extension DatasetSpec {
    /// The options that ALTER DATASET can change, and that decide which rows a load finds or accepts. A change of any
    /// other such option is a new revision, which is part of the recorded mark.
    var loadOptions: String {
        let window: String = retain.map { "\($0.months) \($0.milliseconds)" } ?? "all"
        return "retain \(window), statistics \(trustsStatistics), filtered \(acceptsFilteredRows == true)"
    }

    /// Throws for an option that would do nothing.
    func checkPostgresOptions(_ catalog: CatalogSpec) throws(LeibrixError) {
        let needs: [(option: String?, isMet: Bool, what: String)] = [
            (postgres.names.first, catalog.type == .postgres, "a catalog of type postgres"),
            (postgres.keepsTypes ? PostgresOptions.typesOption : nil, dialect == .postgres, "dialect = 'postgres'"),
            (postgres.followsClock ? PostgresOptions.clockOption : nil, refreshMS != nil, "option \"refresh\""),
        ]
        for case (let option?, false, let what) in needs {
            throw LeibrixError(.invalidOption, "option \"\(option)\" needs \(what)", hint: "Leave it out.")
        }
    }

    /// Throws for an option that would do nothing.
    func checkStatisticsOption(_ catalog: CatalogSpec) throws(LeibrixError) {
        guard !trustsStatistics, !catalog.isLake else { return }
        throw LeibrixError(
            .invalidOption, "option \"\(Self.statisticsOption)\" needs a catalog of files or of lake tables",
            hint: "Leave it out.")
    }
}

extension DatasetRecord {
    /// Whether its READY set may lack rows that its options ask for. A release before 0.8 did not store the options,
    /// and may also have misread a table format.
    func hasOutdatedOptions(_ catalog: CatalogSpec) -> Bool {
        loadedOptions.map { $0 != spec.loadOptions }
            ?? (spec.timeColumn != nil || !spec.trustsStatistics || hasTableFormat(catalog))
    }

    /// Whether a start is to check the READY set of an earlier release against the snapshot that it was loaded from.
    func needsUpgradeCheck(_ catalog: CatalogSpec) -> Bool {
        loadedOptions == nil && !spec.isSharded && !spec.isSpread && (spec.retain != nil || hasTableFormat(catalog))
    }

    /// Iceberg or Delta. The mark of any other lake is a hash, or a DuckLake's snapshot.
    private func hasTableFormat(_ catalog: CatalogSpec) -> Bool {
        catalog.isLake && catalog.type != .ducklake && polledMark?.allSatisfy(\.isHexDigit) == false
    }
}
