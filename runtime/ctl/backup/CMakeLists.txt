troupe_library(troupe_backup_files troupe_log troupe_parse OpenSSL::Crypto)
target_compile_options(troupe_backup_files PRIVATE ${TROUPE_COLD_CODE})
