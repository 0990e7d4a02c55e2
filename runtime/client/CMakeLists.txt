# troupe::client: for programs outside the cluster. It links no CAF.
troupe_library(troupe_client troupe_client_core troupe_codec troupe_socket)
add_library(troupe::client ALIAS troupe_client)
set_target_properties(troupe_client PROPERTIES EXPORT_NAME client)
