import Base
import Columnar
import DuckDBKit
import QueryExecution
import Testing

@Suite struct ExecutorTests {
    private let executor: Executor
    private let catalog: RelationCatalog

    init() throws {
        let connection = try Database(DatabaseConfiguration(threads: 1)).connect()
        catalog = try RelationCatalog(attachingTo: connection, name: "lbx")
        try connection.installFacts()
        connection.collectFacts()
        executor = Executor(number: 1, connection: connection)
        try publish("sales", 1)
        try catalog.publish([.view(schema: "public", name: "recent", query: "SELECT * FROM sales")])
    }

    private func publish(_ name: String, _ value: Int64) throws {
        let groups = try RowGroup.groups(of: [[.integer(value)]], types: [.bigInt])
        let snapshot = try RelationSnapshot(columns: [RelationColumn("v", .bigInt)], rowGroups: groups)
        try catalog.publish([.put(schema: "public", name: name, snapshot)])
    }

    /// The value of the view, and the binds that reading it took.
    private func read() throws -> [Value?] {
        let plan = try executor.plan("SELECT v FROM lbx.recent").plan
        #expect(try plan.bind([:], tableRows: 0, on: executor.connection)?.relations.map(\.name) == ["sales"])
        var result = try plan.prepared.execute()
        return [try result.next()?.row(0)[0], .integer(Int64(executor.connection.takeBinds()))]
    }

    @Test func aPlanIsBoundAgainOnlyWhenWhatItReadsHasChanged() throws {
        #expect(try read() == [.integer(1), .integer(1)])
        try publish("other", 2)
        #expect(try read() == [.integer(1), .integer(0)])
        try publish("sales", 3)
        #expect(try read() == [.integer(3), .integer(1)])
    }

    @Test func volatilityIsThatOfTheBoundPlan() throws {
        let levels: [String: QueryFacts.Volatility] = [
            "v AS now": .immutable, "current_date": .perMinute, "date_trunc('month', now())": .perMinute,
            "localtimestamp": .perTransaction, "date_trunc('second', now())": .perTransaction,
            "list_transform([v], lambda x: random())": .volatile,
            "(SELECT v FROM lbx.sales)": .immutable, "(SELECT random() FROM lbx.sales)": .volatile,
            "error(random()::text)": .volatile,
        ]
        for (item, level) in levels {
            #expect(try executor.plan("SELECT \(item) FROM lbx.recent").plan.facts?.volatility == level, "\(item)")
        }
    }

    @Test func aStopEndsAWait() async {
        let control = StatementControl()
        await #expect(throws: LeibrixError.self) { try await control.suspend { _ in control.stop(.cancelled) } }
    }
}
