// swift-format-ignore-file: AlwaysUseLowerCamelCase
// The functions of this folder are documented in leibrix.h, and the compiler checks them against it.
internal import CLeibrix
internal import Glibc
internal import Leibrix

private let version = OwnedString(Version.current)

@c @implementation
public func leibrix_version() -> CText { unsafe version.pointer }

@c @implementation
public func leibrix_string_free(_ text: UnsafeMutablePointer<CChar>?) { unsafe free(text) }

@c @implementation
public func leibrix_last_error() -> CText { unsafe LastError.current?.message.pointer }

@c @implementation
public func leibrix_last_error_code() -> CText { unsafe LastError.current?.code.pointer }

@c @implementation
public func leibrix_last_error_sqlstate() -> CText { unsafe LastError.current?.sqlState.pointer }

@c @implementation
public func leibrix_last_error_hint() -> CText { unsafe LastError.current?.hint.pointer }

@c @implementation
public func leibrix_clear_error() { LastError.current = nil }
