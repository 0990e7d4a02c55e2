# Clients share this folder, which needs no CAF.
troupe_library(troupe_replies troupe_call troupe_parse)
