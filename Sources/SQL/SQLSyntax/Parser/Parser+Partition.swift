internal import Base

/// PARTITION BY, PARTITION OF and the bounds of partitions.
extension Parser {
    /// PARTITION BY RANGE (a, b)
    mutating func partitionBy() throws(LeibrixError) -> PartitionBySyntax {
        let start = position
        try expect("partition")
        try expect("by")
        let strategy = try expectOne(of: ["range", "list", "hash"])
        try expect(.leftParen, "(")
        var keys: [CreateIndex.Key] = []
        repeat { keys.append(try indexKey()) } while accept(.comma)
        try expect(.rightParen, ")")
        if strategy == "list", keys.count > 1 {
            throw LeibrixError(
                .syntax, "cannot use \"list\" partition strategy with more than one column", hint: "Divide by one, and its partitions by the other.", position: start,
                sqlState: "42P17")
        }
        return PartitionBySyntax(strategy: strategy, keys: keys, position: start)
    }

    /// After CREATE TABLE name, at PARTITION OF.
    mutating func partitionOf(_ name: ObjectName, ifNotExists: Bool) throws(LeibrixError) -> TableStatement {
        try expect("partition")
        try expect("of")
        let parent = try tableName()
        if token.kind == .leftParen {
            throw refusal(of: "a partition with columns or constraints of its own", "Leave them out: a partition's rows are those of its table.", at: position)
        }
        let bound = try partitionBound()
        let division = isAt("partition") ? try partitionBy() : nil
        if accept("with") { try storageParameters() }
        try tablespace()
        try expectEnd()
        return .createPartition(CreatePartition(name: name, ifNotExists: ifNotExists, parent: parent, bound: bound, partitionBy: division))
    }

    /// FOR VALUES …, or DEFAULT
    mutating func partitionBound() throws(LeibrixError) -> PartitionBoundSyntax {
        let (start, first) = (position, token.start)
        let kind = try boundKind()
        return PartitionBoundSyntax(kind: kind, range: first..<text.token(at: index - 1).end, position: start)
    }

    private mutating func boundKind() throws(LeibrixError) -> PartitionBoundSyntax.Kind {
        if accept("default") { return .rest }
        try expect("for")
        try expect("values")
        switch try expectOne(of: ["from", "in", "with"]) {
        case "from":
            let from = try boundValues()
            try expect("to")
            return .range(from: from, to: try boundValues())
        case "in": return .list(try boundValues())
        default:
            try expect(.leftParen, "(")
            try expect("modulus")
            let modulus = try signedInteger()
            try expect(.comma, ",")
            try expect("remainder")
            let remainder = try signedInteger()
            try expect(.rightParen, ")")
            return .hash(modulus: modulus, remainder: remainder)
        }
    }

    private mutating func boundValues() throws(LeibrixError) -> [Range<Int>] {
        try expect(.leftParen, "(")
        var values = [try expression(until: [], "a value")]
        while accept(.comma) { values.append(try expression(until: [], "a value")) }
        try expect(.rightParen, ")")
        return values
    }

    /// After ALTER TABLE name ATTACH.
    mutating func attachPartition() throws(LeibrixError) -> AlterTableAction {
        try expect("partition")
        let name = try objectName("a table")
        return .attachPartition(name, try partitionBound())
    }

    /// After ALTER TABLE name DETACH.
    mutating func detachPartition() throws(LeibrixError) -> AlterTableAction {
        try expect("partition")
        let name = try objectName("a partition")
        if !accept("concurrently") { _ = accept("finalize") }
        return .detachPartition(name)
    }
}
