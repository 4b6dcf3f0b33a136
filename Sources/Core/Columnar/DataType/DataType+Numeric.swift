extension DataType {
    /// PostgreSQL's numeric without a precision: any number of digits, NaN and the infinities, each value with a scale of its own. A value is the text
    /// that PostgreSQL writes; the engine knows the type by this name, and compares its values as numbers.
    public static let numeric = DataType.alias("open_numeric", .varchar)

    /// The type as streams have it, whose numbers are of a fixed size: a numeric is a decimal with ten digits behind the point.
    package var followed: DataType {
        if case .list(let element) = self { return .list(element.followed) }
        return self == .numeric ? .decimal(width: 38, scale: 10) : self
    }

    /// How many digits behind the point such a column has in tables of earlier releases, which gave all its values one scale.
    private static let earlierScales: [UInt8] = [10, 19, 27]

    /// Of a column without a modifier: a numeric that an earlier release stored. Zeros at the end of its values were never written.
    public var isEarlierNumeric: Bool { if case .decimal(width: 38, let scale) = base { Self.earlierScales.contains(scale) } else { false } }
}
