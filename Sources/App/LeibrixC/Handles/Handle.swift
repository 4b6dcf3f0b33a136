// How objects, strings and errors cross the C boundary.
internal import Base
internal import CLeibrix
internal import Glibc

/// A class that C holds by an opaque, retained pointer.
protocol Handle: AnyObject {}

extension Handle {
    static func from(_ pointer: OpaquePointer?) throws(LeibrixError) -> Self {
        unsafe Unmanaged<Self>.fromOpaque(UnsafeRawPointer(try required(pointer, "a handle"))).takeUnretainedValue()
    }

    /// Takes back C's reference.
    @discardableResult
    static func consume(_ pointer: OpaquePointer?) -> Self? {
        unsafe pointer.map { unsafe Unmanaged<Self>.fromOpaque(UnsafeRawPointer($0)).takeRetainedValue() }
    }

    func retained() -> OpaquePointer { unsafe OpaquePointer(Unmanaged.passRetained(self).toOpaque()) }
}

public typealias CText = UnsafePointer<CChar>?
public typealias HandleOutput = UnsafeMutablePointer<OpaquePointer?>?
public typealias TextOutput = UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>?

func required<T>(_ value: T?, _ what: String) throws(LeibrixError) -> T {
    if let value { return value }
    throw LeibrixError(.invalidValue, "\(what) is NULL", hint: "leibrix.h says which arguments may be NULL.")
}

func string(_ text: CText) throws(LeibrixError) -> String {
    guard let valid = unsafe String(validatingCString: try required(text, "a string")) else { throw .invalidUTF8 }
    return valid
}

func optionalString(_ text: CText) throws(LeibrixError) -> String? { try unsafe text == nil ? nil : string(text) }

/// Runs the body of an exported function, and turns what it throws into the thread's last error.
func status(_ body: () throws -> Void) -> Int32 {
    do {
        try body()
        return LEIBRIX_OK
    } catch {
        LastError.current = LastError(error as? LeibrixError ?? LeibrixError(.internal, "\(error)"))
        return LEIBRIX_ERROR
    }
}

func status(handle out: HandleOutput, _ body: () throws -> (any Handle)?) -> Int32 {
    status {
        try unsafe required(out, "the output pointer").pointee = nil
        unsafe out?.pointee = try body()?.retained()
    }
}

func status(text out: TextOutput, _ body: () throws -> String?) -> Int32 {
    status {
        try unsafe required(out, "the output pointer").pointee = nil
        if let text = try body() { unsafe out?.pointee = strdup(text) }
    }
}

extension RandomAccessCollection where Index == Int {
    func element(at index: Int64) throws(LeibrixError) -> Element {
        guard index >= 0, index < count else {
            throw LeibrixError(
                .outOfRange, "index \(index) is out of range", hint: "Indexes start at 0, and there are \(count).")
        }
        return self[Int(index)]
    }
}

extension LeibrixError {
    static let invalidUTF8 = LeibrixError(.invalidValue, "a string is not valid UTF-8", hint: "Encode text as UTF-8.")
}
