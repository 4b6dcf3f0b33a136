internal import Base
internal import Glibc

/// A C string that lives as long as this object.
@safe
final class OwnedString: @unchecked Sendable {
    let pointer: UnsafePointer<CChar>

    init(_ text: String) { unsafe pointer = UnsafePointer(strdup(text)) }
    deinit { unsafe free(UnsafeMutablePointer(mutating: pointer)) }
}

/// The last error of a thread.
final class LastError: Handle {
    let message: OwnedString
    let code: OwnedString
    let sqlState: OwnedString
    let hint: OwnedString

    init(_ error: LeibrixError) {
        message = OwnedString(error.message + (error.detail.map { " (\($0))" } ?? ""))
        code = OwnedString(error.code.rawValue)
        sqlState = OwnedString(error.sqlState)
        hint = OwnedString(error.hint ?? "")
    }

    private static let key: pthread_key_t = {
        var key = pthread_key_t()
        unsafe pthread_key_create(&key) { unsafe LastError.consume(OpaquePointer($0)) }
        return key
    }()

    static var current: LastError? {
        get { try? unsafe from(OpaquePointer(pthread_getspecific(key))) }
        set {
            unsafe consume(OpaquePointer(pthread_getspecific(key)))
            unsafe pthread_setspecific(key, UnsafeRawPointer(newValue?.retained()))
        }
    }
}
