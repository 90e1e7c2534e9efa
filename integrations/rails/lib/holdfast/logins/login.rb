# frozen_string_literal: true

module Holdfast
  module Logins
    # Refers to one login record. A login from before the gem has no secret, and relies on the transition record.
    Claim = Struct.new(:user, :secret, :ttl_ms, :authenticated_at)

    # What a session holds about its login: the claim to a device's record, followed by one for each impersonation.
    # The login needs all these records.
    class Login
      attr_reader :claims

      # Takes a model or its ID. It refuses other types of ID, whose text could be the same for all users.
      def self.user_id(user)
        key = user.respond_to?(:to_key) ? user.to_key : [user]
        id = key&.one? ? key.first : key
        return id.to_s if id.is_a?(Integer) || (id.is_a?(String) && !id.empty?)

        raise TypeError, "A user's ID must be a non-empty string or an integer, but this is a #{id.class}."
      end

      # Returns this user's part of what `dump` returned, or else a login without a secret.
      def self.restore(stored, user)
        new(Array(stored).map { |fields| Claim.new(*fields) }).up_to(user) || new([Claim.new(user, nil, 0, 0)])
      end

      def initialize(claims, is_new: false)
        @claims = claims
        @is_new = is_new
      end

      # Whether the running request has created the device's record. That is not stored.
      def new? = @is_new

      def dump = claims.map(&:to_a)
      def user = claims.last.user
      def secrets = claims.filter_map(&:secret)
      def inspect = "#<#{self.class} #{user}>"

      # Drops the impersonations that followed this user's login. Returns nil if the user has no part in it.
      def up_to(user)
        index = claims.index { |claim| claim.user == user }
        Login.new(claims[..index], is_new: new?) if index
      end

      def with_secret(secret) = with_last(:secret, secret)
      def confirmed = with_last(:authenticated_at, Time.now.to_i)
      def unconfirmed = with_each(:authenticated_at) { 0 }
      def lasting(ttl_ms) = with_each(:ttl_ms) { |claim| claim.secret ? [claim.ttl_ms, ttl_ms].max : claim.ttl_ms }

      private

      def with_last(field, value)
        with_each(field) { |claim| claim.equal?(claims.last) ? value : claim[field] }
      end

      def with_each(field)
        Login.new(claims.map { |claim| claim.dup.tap { |copy| copy[field] = yield(claim) } }, is_new: new?)
      end
    end
  end
end
