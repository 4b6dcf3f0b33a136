internal import Base
internal import Catalog
internal import Columnar
internal import Platform
internal import SQLSyntax
internal import SessionCore
internal import SessionDefinitions
internal import StreamHost

/// SUBSCRIBE, planned.
final class SubscribePlan: Sendable {
    let parsed: ParsedQuery
    let name: String
    let epoch: Int64?
    let filter: String?
    let rowsMax: Int?
    let columns: [ResultColumn]
    /// "SUBSCRIBE", "COPY"
    let tag: String

    init(_ parsed: ParsedQuery, _ subscribe: Subscribe, _ name: String, _ filter: String?, _ columns: [ResultColumn], tag: String) {
        self.parsed = parsed
        self.name = name
        epoch = subscribe.epoch
        self.filter = filter
        rowsMax = subscribe.rowsMax.map { Int(clamping: $0) }
        self.columns = columns
        self.tag = tag
    }
}

extension SQLSession {
    /// A subscription's rows as they come; of a cursor those at hand.
    func subscribe(_ plan: SubscribePlan, isCursor: Bool = false) async throws(LeibrixError) -> SQLExecution {
        let host = try context.requireStreams()
        let (name, epoch, filter) = (plan.name, plan.epoch, plan.filter)
        try context.privileges.requireReadable(stream: name, host)
        let subscription = try await host.pool.run { () throws(LeibrixError) in try host.subscribe(name, after: epoch, filter: filter) }
        guard subscription.columns.map(\.type) == plan.columns.map(\.type) else {
            throw .columnsChanged(of: "The stream")
        }
        let control = StatementControl()
        let feed = SubscriptionFeed(
            subscription, rowsMax: plan.rowsMax, polls: isCursor, control, check: readerCheck(name, host))
        if isCursor { return SQLExecution(columns: plan.columns, feed: feed, tag: .rows("FETCH"), control: control) { _ in } }
        let record = begin(plan.parsed)
        record.update { $0.route = "stream" }
        let deadline = arm(control)
        expose(control)
        return SQLExecution(
            columns: plan.columns, feed: feed, tag: .rows(plan.tag), control: control, onEnd: ending(record, deadline, control))
    }

    /// Throws once the user who subscribes now may no longer read the stream.
    private func readerCheck(_ name: String, _ host: StreamHost) -> @Sendable () throws(LeibrixError) -> Void {
        let authority = StreamAuthority(
            principals: server.principals, datasets: server.datasets, tables: server.tables, host: host)
        let (user, users) = (user.name, SessionUsers(server: server, work: TransactionWork(), token: token))
        return { () throws(LeibrixError) in
            guard let stream = host.object(name),
                !authority.allowsReading(stream, user: user, roles: users.roles(of: user))
            else { return }
            throw LeibrixError(
                .permissionDenied, "permission denied for the subscription: its privilege was revoked",
                detail: "A row policy that restricts the user has the same effect.",
                hint: "Ask the stream's owner for GRANT SELECT, and subscribe again.")
        }
    }
}

extension StreamHandler {
    /// `inner` is the SUBSCRIBE itself, which may stand inside COPY (…) or DECLARE.
    func subscribePlan(_ parsed: ParsedQuery, _ inner: ParsedQuery, _ subscribe: Subscribe, tag: String) throws(LeibrixError) -> SubscribePlan {
        do throws(LeibrixError) { return try planned(parsed, inner, subscribe, tag) } catch { throw error.inStreams }
    }

    /// The name of the stream, which for a materialized view of the catalog is not the view's.
    private func subscribedName(_ name: SQLSyntax.ObjectName, _ host: StreamHost) throws(LeibrixError) -> Identifier {
        guard let view = try ComputedViewHandler(context).computedView(name) else {
            return try context.names.streamName(name)
        }
        if let stream = CatalogViews(host).stream(of: view.id) {
            return Identifier(stream.name, position: name.position)
        }
        throw LeibrixError(
            .streamNotSupported,
            "materialized view \"\(view.name)\" is computed whenever it is read: it has no changes to subscribe to",
            hint: "SELECT from it; leibrix.materialized_views says why it is computed.", position: name.position)
    }

    private func planned(_ parsed: ParsedQuery, _ inner: ParsedQuery, _ subscribe: Subscribe, _ tag: String) throws(LeibrixError) -> SubscribePlan {
        let host = try context.requireStreams()
        let name = try subscribedName(subscribe.name, host)
        guard let object = host.object(name.name), object.kind != .sink else {
            let names = host.namedObjects.filter { [.stream, .view, .late].contains($0.kind) }.map(\.name)
            throw LeibrixError(
                .streamUndefined, "stream \"\(name.name)\" does not exist",
                hint: suggestion(for: name.name, among: names, what: "streams") ?? "SHOW STREAMS lists what there is.", position: name.position)
        }
        guard object.kind != .source else {
            throw LeibrixError(
                .streamNotSupported, "\"\(name.name)\" is a source: its rows cannot be subscribed to",
                hint: "CREATE STREAM s AS SELECT * FROM \(name.name), and SUBSCRIBE s.", position: name.position)
        }
        let columns = (host.subscribedColumns(of: name.name) ?? []) + StreamSubscription.addedColumns
        return SubscribePlan(
            parsed, subscribe, name.name, try subscribe.condition.map { (range) throws(LeibrixError) in try StreamText(inner.text, [.source(range)], host).sql },
            columns.map { ResultColumn($0.name, $0.type) }, tag: tag)
    }
}
