// x IN ($1, …, $5000) is planned as x = ANY ($1): every step of planning would look at each parameter, and lists of any length then share one plan.
internal import Base
package import Columnar
package import SQLSyntax

package struct GatheredLists: Sendable {
    /// The client's parameters that one of the shorter text stands for.
    enum Source: Sendable {
        case one(Int)
        case list([Int])
    }

    package let sql: String
    private(set) var sources: [Source] = []

    /// Shorter lists are the engine's, which skips row groups by their values.
    private static let itemsMin = 256

    /// nil where no list is long.
    package init?(_ text: SQLText) {
        guard text.tokens.count > 2 * Self.itemsMin else { return nil }
        var edits = TextEdits(text)
        var numbers: [Int: Int] = [:]
        var place = 1
        while place < text.tokens.count {
            let token = text.tokens[place]
            if let number = text.parameterNumber(token) {
                if numbers[number] == nil { sources.append(.one(number)) }
                numbers[number] = numbers[number] ?? sources.count
                edits.replace(token.range, "$\(numbers[number] ?? 0)")
            } else if text.isWord(token, "in"), let items = Self.list(text, at: place + 1) {
                let isNegated = text.isWord(text.token(at: place - 1), "not")
                let start = text.tokens[isNegated ? place - 1 : place].start
                place += items.count * 2 + 1
                sources.append(.list(items))
                edits.replace(start..<text.tokens[place].end, " \(isNegated ? "<> ALL" : "= ANY") ($\(sources.count))")
            }
            place += 1
        }
        guard sources.count > numbers.count else { return nil }
        sql = edits.sql
    }

    /// The numbers in ($1, $2, …).
    private static func list(_ text: SQLText, at open: Int) -> [Int]? {
        guard text.tokens[open].kind == .leftParen else { return nil }
        var items: [Int] = []
        while let number = text.parameterNumber(text.tokens[open + items.count * 2 + 1]) {
            items.append(number)
            let next = text.tokens[open + items.count * 2].kind
            if next != .comma { return next == .rightParen && items.count >= itemsMin ? items : nil }
        }
        return nil
    }

    /// What the client's types make of the shorter text's parameters; nil where those of a list differ. Drivers give each integer the smallest type.
    package func types(given: [DataType?]) -> [DataType?]? {
        func type(_ number: Int) -> DataType? { given.indices.contains(number - 1) ? given[number - 1] : nil }
        var types: [DataType?] = []
        for source in sources {
            switch source {
            case .one(let number): types.append(type(number))
            case .list(let numbers):
                let all = Set(numbers.map(type))
                guard let element = all.count == 1 ? all.first : all.isSubset(of: [.smallInt, .integer, .bigInt]) ? .bigInt : nil else { return nil }
                types.append(element.map { .list($0) })
            }
        }
        return types
    }

    /// The types of the client's parameters, where the shorter text's have these; nil unless each is known once.
    package func parameterTypes(_ planned: [DataType], given: [DataType?]) -> [DataType]? {
        var types: [Int: DataType] = [:]
        for (source, type) in zip(sources, planned) {
            switch (source, type) {
            case (.one(let number), _): guard types.updateValue(type, forKey: number) == nil else { return nil }
            case (.list(let numbers), .list(let element)) where !element.isDecimal && element == element.base:
                for number in numbers where types.updateValue((given.indices.contains(number - 1) ? given[number - 1] : nil) ?? element, forKey: number) != nil {
                    return nil
                }
            default: return nil
            }
        }
        let all = (0..<max(types.count, given.count)).compactMap { types[$0 + 1] }
        return all.count == max(types.count, given.count) && planned.count == sources.count ? all : nil
    }

    package func values(_ given: [Value]) -> [Value] {
        sources.map { source in
            switch source {
            case .one(let number): given[number - 1]
            case .list(let numbers): .list(numbers.map { given[$0 - 1] })
            }
        }
    }
}
