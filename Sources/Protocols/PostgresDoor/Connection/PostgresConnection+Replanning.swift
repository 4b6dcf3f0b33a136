// Reads take no locks, so a table can gain a column between Parse and Execute, which PostgreSQL's locks prevent. Most
// drivers send Parse, Bind, Describe and Execute of an unnamed statement at once. The RowDescription is then still in
// the output buffer, and is replaced by that of a new plan. A client that has been told the columns gets the error.
internal import Base
internal import Columnar
internal import Doorway
internal import Reactor
internal import ValueFormats

/// Follows the messages Parse, Bind and Describe of the unnamed statement and portal, in this order.
struct UnsentStatement {
    let parameterTypes: [DataType?]
    /// At most one, which holds for any number of columns.
    private(set) var resultFormats: [Int16]?
    /// Of the RowDescription in the output buffer.
    private(set) var descriptionRange: Range<Int>?

    init(parameterTypes: [DataType?]) { self.parameterTypes = parameterTypes }

    func bound(by bind: BindMessage) -> UnsentStatement? {
        guard resultFormats == nil, bind.statement.isEmpty, bind.portal.isEmpty, bind.resultFormats.count <= 1 else {
            return nil
        }
        var next = self
        next.resultFormats = bind.resultFormats
        return next
    }

    func described(_ target: FrontendMessage.Target, at range: Range<Int>) -> UnsentStatement? {
        guard case .portal("") = target, resultFormats != nil, descriptionRange == nil else { return nil }
        return redescribed(at: range)
    }

    func redescribed(at range: Range<Int>) -> UnsentStatement {
        var next = self
        next.descriptionRange = range
        return next
    }
}

extension PostgresConnection {
    /// Execute of the portal that `unsent` describes.
    func executeFollowingColumns(_ portal: Portal, _ rowsMax: Int) throws(LeibrixError) -> Step<Void> {
        guard case .goesOn(let rest) = try execute(portal, rowsMax) else { return .done }
        return .goesOn { [self] () async throws(LeibrixError) in
            var (portal, step) = (portal, Step<Void>.goesOn(rest))
            for earlier in 0..<Replanning.attemptsMax {
                do throws(LeibrixError) { return try await step.finished() } catch {
                    guard error.changesResultType, let fresh = try await replan(portal, earlier: earlier) else {
                        throw error
                    }
                    (portal, step) = (fresh, try execute(fresh, rowsMax))
                }
            }
            try await step.finished()
        }
    }

    /// nil where anything has followed the RowDescription, or a new plan would not help.
    private func replan(_ portal: Portal, earlier: Int) async throws(LeibrixError) -> Portal? {
        guard let session, session.transactionStatus != .failed, portal.arrow == nil, let known = unsent,
            let range = known.descriptionRange, range.upperBound == output.count
        else { return nil }
        let old = portal.statement
        let fresh = try await session.prepare(old.text, parameterTypes: known.parameterTypes)
        guard fresh.describesRows, session.isWorthRunning(fresh, after: old, earlier: earlier) else { return nil }
        let formats = try WireFormat.expand(known.resultFormats ?? [], count: fresh.columns.count, of: "result")
        let declared = statements.declared(of: "")
        statements[""] = fresh
        statements.declare(declared, of: "")
        portals[""] = Portal(statement: fresh, parameters: portal.parameters, formats: formats)
        output.truncate(to: range.lowerBound)
        output.rowDescription(fresh.columns, formats)
        unsent = known.redescribed(at: range.lowerBound..<output.count)
        return portals[""]
    }
}
