package import Columnar

/// What the types of a PostgreSQL source become here. Mirrors and datasets with `keep_types` share this table.
package enum ImportedTypes {
    /// "char", name, text, char(n), varchar, and their arrays.
    private static let textTypes: Set<UInt32> = [18, 19, 25, 1042, 1043, 1002, 1003, 1009, 1014, 1015]
    private static let paddedText: UInt32 = 1042

    /// `oid` is the type inside all domains, and inside `arrays` arrays. Types without a counterpart, enums among
    /// them, become text.
    package static func stored(oid: UInt32, modifier: Int = -1, arrays: Int = 0, isEnum: Bool = false) -> DataType {
        let known: DataType? = PostgresType[oid]?.dataType
        let type: DataType = stored(known, modifier: modifier)
        // As text, a point's subscripts would be characters.
        guard arrays > 0 else { return known == .alias("point", .varchar) ? .alias("point", .varchar) : type }
        let isScalar: Bool = if case .list = type { false } else { known != nil && oid != paddedText || isEnum }
        return arrays == 1 && isScalar ? .list(type) : .varchar
    }

    /// The engine's own type for one that `stored` has as text, where definitions are kept. `isBuiltIn` also holds
    /// for the base types of extensions.
    package static func kept(name: String, isBuiltIn: Bool, isArray: Bool) -> DataType? {
        let named = DataType.alias(name, .varchar)
        return isBuiltIn && !isArray && named.mirroredText != named ? named : nil
    }

    /// The source's name for a type that is no text there, if a column of type `stored` holds it as text.
    package static func lostName(_ name: String, oid: UInt32, isArray: Bool, stored: DataType) -> String? {
        guard [.varchar, .list(.varchar)].contains(stored), !textTypes.contains(oid) else { return nil }
        return name.hasPrefix("_") ? "\(name.dropFirst())[]" : isArray ? name + "[]" : name
    }

    private static func stored(_ type: DataType?, modifier: Int) -> DataType {
        let (width, scale): (Int, Int) = ((modifier - 4) >> 16, (modifier - 4) & 0xFFFF)
        switch type ?? .varchar {
        case .list(let element): return .list(stored(element, modifier: modifier))
        case .numeric where (1...38).contains(width) && scale <= width:
            return .decimal(width: UInt8(width), scale: UInt8(scale))
        case let known where [.numeric, .json, .alias("jsonb", .varchar)].contains(known): return known
        case .alias, .bit: return .varchar
        case let known: return known
        }
    }
}
