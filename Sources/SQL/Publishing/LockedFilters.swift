// The conditions that confine a page's relations to the rows of one token. For `order_lines`, joined to `order` and
// `product`, and locked by `order.customer_id = 7`:
//
//   order_lines   order_id IN (SELECT id FROM orders WHERE customer_id = '7')
//   order         customer_id = '7' AND id IN (SELECT order_id FROM order_lines WHERE «the first condition»)
//   product       id IN (SELECT product_id FROM order_lines WHERE «the first condition»)
//
// A lock is passed up to the page's relation, whose rows then decide those of every related table. So no way of
// joining or failing tells of a row that the visitor's own rows do not lead to.
internal import Base
internal import Doorway
internal import ExploreSQL
internal import Visitors

struct LockedFilters {
    private let page: PageDefinition
    private let sources: PublishedSources
    private let filters: [(lock: Publication.Lock, literals: [String])]

    /// Throws unless the claim has values for exactly the locked columns.
    init(_ claim: JSON?, _ publication: Publication, _ sources: PublishedSources) throws(LeibrixError) {
        let hint =
            "The claim \(TokenIdentity.filtersClaim) has a text, a whole number, or a list of them, "
            + "for each locked column of the page."
        guard let members = claim == nil ? [] : claim?.members, Set(members.map(\.name)).count == members.count else {
            throw .pageRefusal("its filters cannot be read", hint: hint)
        }
        var filters: [(lock: Publication.Lock, literals: [String])] = []
        for lock in publication.locks {
            guard let value = members.first(where: { $0.name == lock.field })?.value else {
                throw .pageRefusal("it has no filter for \"\(lock.field)\"", hint: hint)
            }
            let values = value.array ?? [value]
            let texts = values.compactMap(Self.text)
            guard !texts.isEmpty, texts.count == values.count else {
                throw .pageRefusal("its filter for \"\(lock.field)\" cannot be read", hint: hint)
            }
            guard let type = lock.column.keyType, texts.allSatisfy(type.isExact) else {
                throw .pageRefusal(
                    "its filter for \"\(lock.field)\" is not of the column's type",
                    hint: "Write whole numbers as 7, dates as 2026-01-31, and booleans as true or false.")
            }
            // Always strings, which take the column's type. Beside a number a text would be cast, and '07' match 7.
            filters.append((lock, texts.map(sqlString)))
        }
        if let other = members.first(where: { !publication.options.locked.contains($0.name) }) {
            throw .pageRefusal("\"\(other.name.prefix(200))\" is not a locked column", hint: hint)
        }
        page = publication.page
        (self.sources, self.filters) = (sources, filters)
    }

    var isEmpty: Bool { filters.isEmpty }

    /// The locked fields that have one value in all of the token's rows.
    var constantFields: [String] { filters.filter { $0.literals.count == 1 }.map { $0.lock.field } }

    /// Whether the locks on that column of these joins all have the same single value.
    func hasOneValue(for column: String, in joins: [String?]) -> Bool {
        let literals: [String] = filters.filter { $0.lock.column.name == column && joins.contains($0.lock.join) }
            .flatMap { $0.literals }
        return Set(literals).count == 1
    }

    private static func text(_ value: JSON) -> String? {
        switch value {
        case .string(let text): text.utf8.contains(0) ? nil : text
        case .integer(let number): String(number)
        case .bool(let flag): String(flag)
        default: nil
        }
    }

    /// Each level of subqueries has an alias of its own, so that no name can refer to an outer one.
    static func alias(_ depth: Int) -> String { sqlIdentifier("#\(depth)") }

    /// What the rows of a join, or with nil of the page's relation, must meet. Empty for all rows.
    func conditions(of alias: String?, depth: Int = 0) -> [String] {
        let own = locks(atOrBelow: alias, depth: depth)
        guard let join = page.relations.joins.first(where: { $0.alias == alias }) else { return own }
        let parent = conditions(of: join.parent, depth: depth + 1)
        return own + [matches(join.referenced, join.keys, in: page.relation(of: join.parent), where: parent, depth)]
    }

    /// The same, without the condition that a row of the parent refers to it.
    func locks(atOrBelow alias: String?, depth: Int) -> [String] {
        var conditions: [String] = []
        for (lock, literals) in filters where lock.join == alias {
            let test = literals.count == 1 ? "= \(literals[0])" : "IN (\(literals.joined(separator: ", ")))"
            conditions.append("\(Self.alias(depth)).\(sqlIdentifier(lock.column.name)) \(test)")
        }
        for join in page.relations.joins where join.parent == alias {
            let inner = locks(atOrBelow: join.alias, depth: depth + 1)
            guard !inner.isEmpty else { continue }
            conditions.append(matches(join.keys, join.referenced, in: join.relation, where: inner, depth))
        }
        return conditions
    }

    /// That `columns` equal `others` in some row of the relation.
    private func matches(
        _ columns: [String], _ others: [String], in relation: RelationName, where conditions: [String], _ depth: Int
    ) -> String {
        let outer = columns.map { "\(Self.alias(depth)).\(sqlIdentifier($0))" }
        let inner = others.map { "\(Self.alias(depth + 1)).\(sqlIdentifier($0))" }
        let from = "FROM \(sources.sql(of: relation)) AS \(Self.alias(depth + 1))"
        guard columns.count > 1 else { return "\(outer[0]) IN (SELECT \(inner[0]) \(from)\(Self.clause(conditions)))" }
        let pairs = zip(inner, outer).map { "\($0) = \($1)" }
        return "EXISTS (SELECT 1 \(from)\(Self.clause(pairs + conditions)))"
    }

    static func clause(_ conditions: [String]) -> String {
        conditions.isEmpty ? "" : " WHERE " + conditions.joined(separator: " AND ")
    }
}

extension KeyType {
    /// Whether the text is the plain spelling of a value. The engine's casts would read '6.6', '0x7' and '07' as 7.
    fileprivate func isExact(_ text: String) -> Bool {
        let digits = UInt8(ascii: "0")...UInt8(ascii: "9")
        switch self {
        case .text, .uuid: return true
        case .boolean: return text == "true" || text == "false"
        case .date: return text.utf8.map { digits.contains($0) ? digits.lowerBound : $0 } == Array("0000-00-00".utf8)
        case .number:
            let number = text.utf8.dropFirst(text.utf8.first == UInt8(ascii: "-") ? 1 : 0)
            guard let first = number.first, number.allSatisfy(digits.contains) else { return false }
            return first != digits.lowerBound || text == "0"
        }
    }
}
