internal import Columnar

extension ColumnLayout {
    /// Whether `data` is a buffer of CPacking.h, which describes itself. Such a column is a frame without a width.
    var isPacked: Bool { encoding == .frame && width == 0 }
}
