// The Swift side of lbx_kept.h.
package import Base
internal import CDuckDB

/// What one connection's binder has made of the statements of a shape.
@safe
package final class KeptBindings {
    fileprivate let handle: OpaquePointer

    package init() { unsafe handle = unsafe lbx_shape_create() }

    deinit { unsafe lbx_shape_release(handle) }
}

/// One text of a shape. It keeps the binding alive that it has last used.
@safe
package final class ShapedText {
    /// The bytes of a literal, or of a parameter's first use. `isNextItem`: an item of a list, and not the first.
    package typealias Place = (bytes: Range<Int>, isItem: Bool, isNextItem: Bool)

    fileprivate let handle: OpaquePointer
    private let bindings: KeptBindings

    package init(_ sql: String, values: [Place], of bindings: KeptBindings) {
        let places: [lbx_value_place] = values.map {
            lbx_value_place(
                start: UInt32($0.bytes.lowerBound), end: UInt32($0.bytes.upperBound), is_item: $0.isItem,
                is_next_item: $0.isNextItem)
        }
        unsafe handle = unsafe lbx_shaped_text_create(bindings.handle, sql, places, places.count)
        self.bindings = bindings
    }

    deinit { unsafe lbx_shaped_text_release(handle) }

    /// Its last bind was a copy of a kept one.
    package var wasCopied: Bool { unsafe lbx_shaped_text_was_copied(handle) }
}

extension Connection {
    /// Runs `body`, which prepares that text or binds it again.
    package func binding<T: ~Copyable>(_ text: ShapedText?, _ body: () throws(LeibrixError) -> T) throws(LeibrixError)
        -> T
    {
        guard let text else { return try body() }
        unsafe lbx_connection_set_shaped_text(handle, text.handle)
        defer { withExtendedLifetime(text) { unsafe lbx_connection_set_shaped_text(handle, nil) } }
        return try body()
    }

    /// Whether statement_timestamp() was computed since the last call.
    package func takeStatementStartRead() -> Bool { unsafe lbx_connection_take_statement_start_read(handle) }
}
