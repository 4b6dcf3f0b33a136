internal import Base
internal import Columnar

/// Values as messages show them, as PostgreSQL writes them.
enum ColumnText {
    static func text(_ column: Column, _ row: Int) -> String {
        // One cell, read as tables read theirs: through the same layout.
        guard column.isValid(row) else { return "null" }
        switch column.type.base {
        case .varchar: return column.text(at: row)
        case .list, .map, .structure, .union, .array, .blob, .bit: return "…"
        default: break
        }
        guard let data = unsafe column.rawData else { return "…" }
        let cell = unsafe CellLayout(
            encoding: .plain, width: UInt8(column.type.physicalWidth), childCount: 0, arraySize: 0, base: 0, validity: nil, data: data,
            dictionaryOffsets: nil, heap: nil, children: nil)
        return cell.value(row, column.type).shownText
    }
}
