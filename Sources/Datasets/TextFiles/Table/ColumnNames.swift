// Columns are matched by name, so a name that was made up or corrected must be the same in all files of a table, and in
// the dataset that serves it.
internal import Base
internal import Catalog

extension [FileProfile] {
    /// A name that a header repeats is numbered by its place, which may differ from file to file.
    mutating func alignRepeatedNames(with served: ServedTable) {
        var candidates: [HeaderGuess.Repetition: [String]] = [:]
        for profile in self {
            for (column, repetition) in profile.layout.header?.repetitions ?? [:] where column < profile.ownCount {
                candidates[repetition, default: []].append(profile.names[column])
            }
        }
        let chosen = candidates.mapValues { names in
            names.first { served.names.contains(ColumnDefinition.folded($0)) } ?? names[0]
        }
        for index in indices where !chosen.isEmpty {
            var names = self[index].names
            for (column, repetition) in self[index].layout.header?.repetitions ?? [:] where column < names.count {
                names[column] = chosen[repetition] ?? names[column]
            }
            if Set(names.map(ColumnDefinition.folded)).count == names.count { self[index].names = names }
        }
    }

    /// Earlier releases left a workbook's escapes, such as `_x000D_`, in the names of columns.
    mutating func keepEscapedNames(of served: ServedTable) {
        for column in served.columns where column.name.contains("_x") {
            let plain = SheetScanner.unescaped(column.name).filter { !$0.isWhitespace }
            for index in indices where self[index].file.format == .workbook && !self[index].names.contains(column.name)
            {
                guard let place = self[index].names.firstIndex(where: { $0.filter { !$0.isWhitespace } == plain })
                else { continue }
                self[index].names[place] = column.name
            }
        }
    }
}
