public import Base
public import ControlStore
public import DuckDBKit
internal import SessionAdministration
internal import SessionChanges
internal import SessionDefinitions
internal import SessionInspection
internal import SessionProcedures
public import StreamHost
public import TableEngine

extension SQLServer {
    /// Every kind of statement, in the order in which a session asks. A new family needs only its line here.
    private static let registered: [any StatementFamily] = [
        InspectionStatements(), AdministrationStatements(), ChangeStatements(), DefinitionStatements(),
        ProcedureStatements(),
    ]

    /// `engine` must be an instance that serves queries only: it is locked down here (no file system, no network, no
    /// extensions, settings fixed), after whatever was attached and registered. Blocks: call it on a thread.
    public convenience init(
        _ configuration: SQLServerConfiguration = .init(), engine database: Database, principals: PrincipalDirectory,
        datasets: (any DatasetAdministration)?, tables: TableEngine? = nil, streams: StreamHost? = nil,
        metrics: MetricsRegistry = MetricsRegistry(),
        relationNumbers: @escaping RelationLookup = { _, _ in nil }, home: SQLServer? = nil, tenant: String? = nil
    ) throws(LeibrixError) {
        try self.init(
            configuration, families: Self.registered, engine: database, principals: principals, datasets: datasets,
            tables: tables, streams: streams, metrics: metrics, relationNumbers: relationNumbers, home: home,
            tenant: tenant)
        streams?.runStatementsOfSinks(by: self)
    }
}
