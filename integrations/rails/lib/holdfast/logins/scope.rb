# frozen_string_literal: true

module Holdfast
  module Logins
    # A kind of user with records of its own. This class is for hand-made logins, which keep the ID in the session.
    class Scope
      attr_reader :name, :records

      # `config` has the application's functions `user` and `limit`.
      def initialize(name, records, config, session_key)
        @name = name
        @records = records
        @config = config
        @session_key = session_key.to_s
      end

      # The session's keys for the gem's own part of a login: its claims, and what it requires of other scopes.
      def field = "holdfast.#{name}.login"
      def required_field = "holdfast.#{name}.required"
      def session_keys = [@session_key, field, required_field]
      def logged_in?(session) = !session[@session_key].nil?
      def account_in(session) = session[@session_key]
      def user_in(session) = (id_of(account_in(session)) if logged_in?(session))

      # Equal IDs are the same user only in scopes of the same kind.
      def kind = name

      # The user of an account's records. Takes a model or its ID.
      def id_of(account) = Login.user_id(@config.user ? @config.user.call(argument(account)) : account)

      def limit_of(account)
        limit = @config.limit.respond_to?(:call) ? @config.limit.call(argument(account)) : @config.limit
        return limit if Settings.limit?(limit)

        raise ConfigurationError, 'config.holdfast_logins.limit must return a positive integer, or nil.'
      end

      # Why a login ends that the application removes from the session.
      def removal_reason = 'logout'
      def model = ENV.fetch('MODEL') { name.to_s.camelize }.constantize
      def cookie_name = "remember_#{name}_holdfast"
      def cookie_options = Rails.configuration.session_options.slice(:path, :domain, :secure)

      # Whether the framework would log the user in again without the session.
      def remembered?(_request) = false
      def remember_for = 0

      # Puts a remembered user into the session.
      def resume(session, user)
        session[@session_key] = user.respond_to?(:to_key) ? user.to_key.first : user
      end

      # Makes the framework forget what it has cached about the user, or deletes its "remember me" cookie.
      def forget_user(_request) = nil
      def forget_cookie(_request) = nil

      # Deletes what an add-on has stored for the return from an impersonation.
      def forget_way_back(_session) = nil

      # The seconds after which the framework ends an idle login although its session lasts, or nil.
      def timeout = nil
      def timed_out?(_session) = false

      private

      # What the application's functions get. The session has only the ID.
      def argument(account) = Login.user_id(account)
    end
  end
end
