#pragma once

/// In front of the definition of a function that each message passes: it is
/// compiled into its callers, as far as they are of its unit. GCC takes these
/// for too large, and a message then spends a tenth of its time between them.
///
/// For sources only. GCC warns that there may be other callers, and in a shared
/// library it refuses.
#if defined(__OPTIMIZE__) && (defined(__PIE__) || !defined(__PIC__))
#pragma GCC diagnostic ignored "-Wattributes"
#define TROUPE_IN_PLACE [[gnu::always_inline]]
#else
#define TROUPE_IN_PLACE
#endif
