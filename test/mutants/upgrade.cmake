# The converter: planted bugs for the invariants of cluster/upgrade/README.md.
set(commands cluster/upgrade/old_commands.cpp)
set(each_step "old formats: a split*")

# INV-UPGRADE-1
mutant(old_node_has_a_lease unit_map ${commands}
  "clear_fields_of_level_2(command);" ";" "old logs:*")
mutant(old_options_are_merged unit_map ${commands}
  "= level < 2," "= false," "old logs:*")
mutant(old_loss_has_a_cause unit_map ${commands}
  "= level < 14," "= false," "old logs:*")
mutant(old_split_waits_for_replicas unit_map cluster/map/shard_map_splits.cpp
  "copying && !ctx.old.lacks_aborts" "copying" "old logs:*")
mutant(old_replicas_are_provisional unit_map cluster/map/shard_map_partitions.cpp
  "!ctx.old.lacks_aborts" "true" "old logs:*")
mutant(old_restore_spares_unhosted unit_map ${commands}
  ".starts_unhosted = true" ".starts_unhosted = false" "old logs:*")

# INV-UPGRADE-4
mutant(old_seal_converts_its_inboxes sim_entity cluster/entity/splits/splitter.cpp
  "if (!is_switching() || !is_copying() ||" "if (true ||" ${each_step})
mutant(old_copy_lacks_cursors sim_entity cluster/entity/store/store_format.cpp
  "value.empty() && split.child != 0" "false" ${each_step})
# INV-SPLIT-5
mutant(old_seal_is_overtaken sim_entity cluster/entity/splits/splitter.cpp
  "return is_sealed() && entry" "return false && entry" ${each_step})
