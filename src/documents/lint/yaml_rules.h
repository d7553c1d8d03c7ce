// The rules of lint_yaml() for documents, keys, anchors and texts.
#pragma once

#include "documents/lint/rule.h"

namespace cc::lint {

inline const Rule kTrailingZero{"yaml-trailing-zero", "a number, which loses its last zero",
                                "quote it if it is a version"};
inline const Rule kNoMapping{"yaml-no-mapping", "the document is a text, not a mapping",
                             "write a blank after the colon"};
inline const Rule kLetter{"yaml-letter", "y is true and n is false for Kubernetes and Helm, also as a key", "quote it"};
inline const Rule kListKey{"spring-list-key",
                           "key that is a number, true, false or null, in a mapping below a list",
                           "quote it",
                           {{"spring-boot"}}};
inline const Rule kListBegin{"spring-list-begin",
                             "keys that start at 1, which are not a list",
                             "begin with 0",
                             {{"spring-boot", "refused where a List is expected"}}};
inline const Rule kTopList{"yaml-top-list",
                           "the document is a list",
                           "put it below a key",
                           {{"go-yaml", "refused where a mapping is expected"}}};
inline const Rule kYamlDocuments{"yaml-documents",
                                 "more than one document",
                                 "write one file for each",
                                 {{"pyyaml"}, {"js-yaml"}, {"serde_yaml"}, {"go-yaml", "the first only"}}};
inline const Rule kDirective{
    "yaml-directive",
    "directive %YAML",
    "remove it; readers keep to their own version of YAML",
    {{"go-yaml", "refused, or other values"}, {"pyyaml", "YAML 1.1"}, {"spring-boot", "YAML 1.1"}}};
inline const Rule kUnknownDirective{
    "yaml-directive", "directive that YAML does not have", "remove it", {{"go-yaml"}, {"serde_yaml"}}};
inline const Rule kMergeKey{"yaml-merge-key",
                            "merge key <<",
                            "write the keys out",
                            {{"js-yaml", "an ordinary key", {5, 0}},
                             {"serde_yaml", "an ordinary key"},
                             {"go-yaml", "replaces keys that stand above it", {}, {3, 0}}}};
inline const Rule kMergeNothing{"yaml-merge-nothing",
                                "merge key << without a value",
                                "remove it",
                                {{"spring-boot"}, {"pyyaml"}, {"go-yaml"}, {"js-yaml", "refused", {}, {5, 0}}},
                                Severity::error};
inline const Rule kMergeScalar{"yaml-merge-scalar",
                               "merge key << with a value that is not a mapping",
                               "name a mapping",
                               {{"spring-boot"}, {"pyyaml"}, {"go-yaml"}, {"js-yaml", "refused", {}, {5, 0}}},
                               Severity::error};
inline const Rule kMergeText{"yaml-merge-text", "<< as a value", "quote it", {{"spring-boot"}, {"pyyaml"}}};
inline const Rule kCollectionKey{"yaml-collection-key",
                                 "a map or list as a key",
                                 "quote the text",
                                 {{"pyyaml"},
                                  {"go-yaml"},
                                  {"js-yaml", "a text such as [object Object]", {}, {5, 0}},
                                  {"js-yaml", "refused", {5, 0}},
                                  {"spring-boot", "a key such as [{x=}]"}}};
inline const Rule kAnchorName{"yaml-anchor-name",
                              "name of an anchor with other characters than letters, digits, - and _",
                              "rename it",
                              {{"pyyaml"}, {"go-yaml"}, {"serde_yaml"}}};
inline const Rule kAnchorMark{"yaml-anchor-name",
                              "name of an anchor with other characters than letters, digits, - and _",
                              "rename it",
                              {{"spring-boot"}, {"pyyaml"}, {"go-yaml"}, {"serde_yaml"}}};
inline const Rule kAnchorColon{"yaml-anchor-name",
                               "name of an anchor with a colon",
                               "rename it",
                               {{"spring-boot", "the value begins with the colon"},
                                {"pyyaml", "the value begins with the colon"},
                                {"go-yaml", "the value begins with the colon"},
                                {"serde_yaml", "the value begins with the colon"}}};
inline const Rule kAnchorTwice{"yaml-anchor-twice", "duplicate anchor", "rename the second", {{"pyyaml"}}};
inline const Rule kAliasKey{"yaml-alias-key",
                            "alias as a key without a blank before the colon",
                            "write a blank before the colon",
                            {{"js-yaml"}},
                            Severity::error};
inline const Rule kLongKey{"yaml-long-key", "a key of more than 1024 characters", "shorten it", {}, Severity::error};
inline const Rule kOnlyAnchor{"yaml-only-anchor", "& begins an anchor: the value is empty", "quote the text"};
inline const Rule kOnlyComment{"yaml-only-comment", "# begins a comment: the value is empty", "quote the text"};
inline const Rule kOnlyComments{
    "yaml-only-comments",
    "only comments below the key: the value is empty, and Spring Boot does not start when it "
    "binds it to a Map",
    "write {}, or remove the key",
    {{"spring-boot", "refused where a Map is expected"}}};
inline const Rule kEmptyBlock{"yaml-empty-block", "> and | begin a block text: the value is empty", "quote the text"};
inline const Rule kBlockHeader{
    "yaml-block-header", "text after > or |", "begin the text on the next line", {}, Severity::error};
inline const Rule kBlockBlanks{"yaml-block-blanks",
                               "blank line in a block text with more blanks than its first line",
                               "make the blank line empty",
                               {},
                               Severity::error};
inline const Rule kBlockTab{"yaml-block-tab",
                            "block text that begins with a tab",
                            "write the indentation after | or >, such as |2",
                            {{"go-yaml"}, {"serde_yaml"}}};
inline const Rule kBlockEnd{"yaml-block-end",
                            "no newline at the end of a block text",
                            "end the file with a newline",
                            {{"js-yaml", "a newline at the end of the value"}}};
inline const Rule kFlowKey{"yaml-flow-key", "no blank after the colon, which is part of the key",
                           "write a blank after the colon"};
inline const Rule kFlowColon{"yaml-flow-colon",
                             "nothing after the colon",
                             "write null",
                             {{"go-yaml", "the colon is part of the key"}, {"serde_yaml"}}};
inline const Rule kFlowText{"yaml-flow-text",
                            "text that begins with a colon, between brackets",
                            "quote it",
                            {{"spring-boot"}, {"pyyaml"}, {"go-yaml"}, {"serde_yaml"}}};
inline const Rule kIndentation{"yaml-indentation",
                               "line of a value that is not indented more than its key",
                               "indent it",
                               {{"js-yaml", "refused", {5, 0}}}};
inline const Rule kEscapedSlash{"yaml-escaped-slash", "escape \\/", "write /", {{"spring-boot"}, {"go-yaml"}}};
inline const Rule kEscapedApostrophe{
    "yaml-escape", "escape \\', which YAML does not have", "write '", {}, Severity::error};
inline const Rule kSurrogates{
    "yaml-surrogates", "one character as two escapes", "write the character", {{"go-yaml"}, {"serde_yaml"}}};
inline const Rule kTightComment{"yaml-tight-comment",
                                "comment without a blank before #",
                                "write a blank before #",
                                {{"js-yaml", "refused", {5, 0}}}};
inline const Rule kWideBlank{"yaml-wide-blank", "the key begins with a blank (U+00A0 or U+3000) that is no indentation",
                             "write ordinary blanks"};
inline const Rule kDash{"yaml-dash", "one text, no list", "write a blank after each dash"};
inline const Rule kSameProperty{"yaml-same-property",
                                "the same property for Spring Boot as one above: the last one counts",
                                "keep one of the two",
                                {{"spring-boot", "one property"}}};

}  // namespace cc::lint
