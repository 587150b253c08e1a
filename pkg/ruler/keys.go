package ruler

// HoldsRules reports whether the object with a key below GroupsPrefix is a group or a rule file.
func HoldsRules(key string) bool { return IsGroupKey(key) || isRuleFile(key) }
