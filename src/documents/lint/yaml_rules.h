// The rules of lint_yaml() for documents, keys, anchors and texts.
#pragma once

#include "documents/lint/rule.h"

namespace cc::lint {

inline const Rule kTrailingZero{"yaml-trailing-zero", errors::LintTrailingZero{}, errors::FixQuoteVersion{}};
inline const Rule kColonWithoutSpace{"yaml-no-mapping", errors::LintNoMapping{}, errors::FixSpaceAfterColon{}};
inline const Rule kSingleLetterBoolean{"yaml-letter", errors::LintLetter{}, errors::FixQuote{}};
inline const Rule kNonStringListKey{"spring-list-key", errors::LintListKey{}, errors::FixQuote{}, {{"spring-boot"}}};
inline const Rule kListNotZeroBased{
    "spring-list-begin", errors::LintListBegin{}, errors::FixStartAtZero{}, {{"spring-boot", errors::AsInvalidList{}}}};
inline const Rule kTopLevelList{
    "yaml-top-list", errors::LintTopList{}, errors::FixPutUnderKey{}, {{"go-yaml", errors::AsInvalidMapping{}}}};
inline const Rule kMultipleDocuments{"yaml-documents",
                                     errors::LintDocuments{},
                                     errors::FixSplitDocuments{},
                                     {{"pyyaml"}, {"js-yaml"}, {"serde_yaml"}, {"go-yaml", errors::AsFirstDocument{}}}};
inline const Rule kUnsupportedDirective{"yaml-directive",
                                        errors::LintDirective{},
                                        errors::FixRemoveDirective{},
                                        {{"go-yaml", errors::AsErrorOrOtherValues{}},
                                         {"pyyaml", errors::AsOldYaml{}},
                                         {"spring-boot", errors::AsOldYaml{}}}};
inline const Rule kUnsupportedMergeKey{"yaml-merge-key",
                                       errors::LintMergeKey{},
                                       errors::FixWriteKeysOut{},
                                       {{"js-yaml", errors::AsOrdinaryKey{}, {5, 0}},
                                        {"serde_yaml", errors::AsOrdinaryKey{}},
                                        {"go-yaml", errors::AsOverride{}, {}, {3, 0}}}};
inline const Rule kMergeKeyWithNull{
    "yaml-merge-nothing",
    errors::LintMergeNothing{},
    errors::FixRemove{},
    {{"spring-boot"}, {"pyyaml"}, {"go-yaml"}, {"js-yaml", kRejectedByParser, {}, {5, 0}}},
    Severity::error};
inline const Rule kMergeKeyWithScalar{
    "yaml-merge-scalar",
    errors::LintMergeScalar{},
    errors::FixReferToMapping{},
    {{"spring-boot"}, {"pyyaml"}, {"go-yaml"}, {"js-yaml", kRejectedByParser, {}, {5, 0}}},
    Severity::error};
inline const Rule kMergeKeyAsValue{
    "yaml-merge-text", errors::LintMergeText{}, errors::FixQuote{}, {{"spring-boot"}, {"pyyaml"}}};
inline const Rule kCollectionAsKey{"yaml-collection-key",
                                   errors::LintCollectionKey{},
                                   errors::FixQuote{},
                                   {{"pyyaml"},
                                    {"go-yaml"},
                                    {"js-yaml", errors::AsObjectString{}, {}, {5, 0}},
                                    {"js-yaml", kRejectedByParser, {5, 0}},
                                    {"spring-boot", errors::AsBracketedKey{}}}};
inline const Rule kColonInAnchorName{"yaml-anchor-name",
                                     errors::LintAnchorColon{},
                                     errors::FixRename{},
                                     {{"spring-boot", errors::AsStartOfValue{}},
                                      {"pyyaml", errors::AsStartOfValue{}},
                                      {"go-yaml", errors::AsStartOfValue{}},
                                      {"serde_yaml", errors::AsStartOfValue{}}}};
inline const Rule kDuplicateAnchor{
    "yaml-anchor-twice", errors::LintAnchorTwice{}, errors::FixRenameOne{}, {{"pyyaml"}}};
inline const Rule kAliasAsKey{
    "yaml-alias-key", errors::LintAliasKey{}, errors::FixSpaceBeforeColon{}, {{"js-yaml"}}, Severity::error};
inline const Rule kAnchorWithoutValue{"yaml-only-anchor", errors::LintOnlyAnchor{}, errors::FixQuote{}};
inline const Rule kCommentAsValue{"yaml-only-comment", errors::LintOnlyComment{}, errors::FixQuote{}};
inline const Rule kCommentedOutMapping{"yaml-only-comments",
                                       errors::LintOnlyComments{},
                                       errors::FixEmptyMapping{},
                                       {{"spring-boot", errors::AsInvalidMap{}}}};
inline const Rule kEmptyBlockScalar{"yaml-empty-block", errors::LintEmptyBlock{}, errors::FixQuote{}};
inline const Rule kBlockScalarWithoutFinalNewline{
    "yaml-block-end", errors::LintBlockEnd{}, errors::FixFinalNewline{}, {{"js-yaml", errors::AsFinalNewline{}}}};
inline const Rule kFlowColonWithoutSpace{"yaml-flow-key", errors::LintFlowKey{}, errors::FixSpaceAfterColon{}};
inline const Rule kInsufficientIndentation{
    "yaml-indentation", errors::LintIndentation{}, errors::FixIndent{}, {{"js-yaml", kRejectedByParser, {5, 0}}}};
inline const Rule kEscapedSlash{
    "yaml-escaped-slash", errors::LintEscapedSlash{}, errors::FixRemoveBackslash{}, {{"spring-boot"}, {"go-yaml"}}};
inline const Rule kEscapedSurrogatePair{
    "yaml-surrogates", errors::LintSurrogates{}, errors::FixWriteCharacter{}, {{"go-yaml"}, {"serde_yaml"}}};
inline const Rule kCommentWithoutSpace{"yaml-tight-comment",
                                       errors::LintTightComment{},
                                       errors::FixSpaceBeforeComment{},
                                       {{"js-yaml", kRejectedByParser, {5, 0}}}};
inline const Rule kUnicodeSpace{"yaml-wide-blank", errors::LintWideBlank{}, errors::FixOrdinarySpaces{}};
inline const Rule kDashWithoutSpace{"yaml-dash", errors::LintDash{}, errors::FixSpaceAfterDash{}};
inline const Rule kDuplicateProperty{"yaml-same-property",
                                     errors::LintSameProperty{},
                                     errors::FixKeepOne{},
                                     {{"spring-boot", errors::AsSameProperty{}}}};

}  // namespace cc::lint
