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
    /// For Execute. nil unless the portal's RowDescription is the last thing in the output buffer.
    var replanningOfUnsent: Replanning? {
        guard let unsent, unsent.descriptionRange?.upperBound == output.count else { return nil }
        return Replanning(declaredTypes: unsent.parameterTypes)
    }

    /// Gives a portal the statement that ran in the place of its own. `isDescribed`: its RowDescription is replaced.
    func adopt(_ fresh: PreparedStatement, in portal: Portal, isDescribed: Bool) throws(LeibrixError) {
        guard isDescribed else {
            (portal.statement, portal.formats) = (fresh, textFormats(fresh))
            return
        }
        guard let known = unsent, let range = known.descriptionRange, range.upperBound == output.count else {
            throw .columnsChanged(of: "A relation")
        }
        let formats = try WireFormat.expand(known.resultFormats ?? [], count: fresh.columns.count, of: "result")
        let declared = statements.declared(of: "")
        statements[""] = fresh
        statements.declare(declared, of: "")
        (portal.statement, portal.formats) = (fresh, formats)
        output.truncate(to: range.lowerBound)
        output.rowDescription(fresh.columns, formats, context)
        unsent = known.redescribed(at: range.lowerBound..<output.count)
    }
}
